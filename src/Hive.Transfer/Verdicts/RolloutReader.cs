using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations;
using Hive.Operations.Verdicts;
using Hive.Transfer.Copying;
using Hive.Transfer.Reading;

namespace Hive.Transfer.Verdicts;

/// <summary>Asks a queen for its verdict. A queen before 0.4.0 has none, so this class then applies the same rules to its lists.</summary>
internal sealed class RolloutReader(KubernetesClient client, CancellationToken cancellation)
{
    /// <summary>The request of <c>hive why</c> for one object.</summary>
    public static string QuestionAbout(string space, string group, string resource, string name) =>
        $"/hive/v1/why?namespace={Uri.EscapeDataString(space)}&group={group}&resource={resource}&name={Uri.EscapeDataString(name)}";

    /// <exception cref="RefusalException">The server has refused, or does not answer.</exception>
    public async Task<RolloutList> AskAsync(RolloutQuestion question)
    {
        ApiAnswer answer = await client.GetAsync(question.ToPathAndQuery(), cancellation);
        if (RefusalException.MayPass(answer)) throw new RefusalException(answer.Message, isPassing: true);

        // After any other refusal too, the lists either give the verdict, or name the missing right.
        RolloutList? told = answer is { Ok: true, Body: { } body } ? OperationJson.Read<RolloutList>(HiveJson.WriteNode(body)) : null;
        return told ?? await JudgeHereAsync(question);
    }

    /// <summary>Returns the report of <c>hive why</c> on one object.</summary>
    public async Task<JsonObject> ReadReportAsync(WaitTarget target)
    {
        (string group, string plural) = ResourceOf(target.ApiVersion, target.Kind);
        return RefusalException.Demand(await client.GetAsync(QuestionAbout(target.Namespace, group, plural, target.Name), cancellation));
    }

    private static (string Group, string Plural) ResourceOf(string apiVersion, string name) =>
        KindCatalog.BuiltIn.TryFindKind(apiVersion, name, out KindDefinition? kind)
            ? (kind.Group, kind.Plural)
            : (GatewayApi.Group, GatewayRollout.PluralOf(apiVersion, name)!);

    internal async Task<RolloutList> JudgeHereAsync(RolloutQuestion question)
    {
        List<HiveObject> inputs = [];
        foreach ((string apiVersion, string kind) in question.ListInputs())
        {
            inputs.AddRange(await ListAsync(apiVersion, kind, question.Namespace));
        }

        var rules = new RolloutRules(inputs, question.Goal);
        List<RolloutState> states = rules.JudgeAll(question.Targets);
        if (!rules.NeedsDiagnoses(states)) return new RolloutList(states);

        List<RolloutState> examined = [];
        foreach (RolloutState state in rules.WithServices(states))
        {
            FoundTroubles report = OperationJson.ReadAnswer<FoundTroubles>(await ReadReportAsync(state.Target));
            FoundTrouble? failure = report.Diagnoses.FirstOrDefault(one => one.IsFailure);
            examined.Add(failure is null ? state : state.WithFailure(failure.Rule, failure.Summary));
        }
        return new RolloutList(examined);
    }

    private async Task<IEnumerable<HiveObject>> ListAsync(string apiVersion, string name, string space)
    {
        string root = apiVersion == "v1" ? "/api/v1" : $"/apis/{apiVersion}";
        string scope = space.Length > 0 ? $"/namespaces/{Uri.EscapeDataString(space)}" : "";
        string path = $"{root}{scope}/{ResourceOf(apiVersion, name).Plural}";
        JsonObject list = RefusalException.Demand(await client.GetAsync(path, cancellation));

        KindCatalog.BuiltIn.TryFindKind(apiVersion, name, out KindDefinition? kind);
        object? Read(byte[] item) => kind is null ? HiveJson.Read<CustomObject>(item).Value : HiveJson.Read(kind.Schema, item).Value;
        return list.Items("items").Select(item => Read(HiveJson.WriteNode(item))).OfType<HiveObject>();
    }
}
