using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Commands.Waiting;
using Hive.Compose;
using Hive.Configuration;
using Hive.Context;
using Hive.Diagnoses;
using Hive.Objects;
using Hive.Operations.Verdicts;
using Hive.Terminal;
using Hive.Transfer.Reading;

namespace Hive.Commands;

/// <summary><c>hive secret set NAME KEY</c>: sets one value of a Secret, and names or restarts its readers.</summary>
internal static class SecretCommand
{
    private static readonly Argument<string> Name = new("name") { Description = "The Secret. It is created if it is missing" };
    private static readonly Argument<string> Key = new("key") { Description = "The key in the Secret" };
    private static readonly Option<bool> Restart = new("--restart")
    {
        Description = "Restart the Deployments, StatefulSets and DaemonSets that read the value",
    };
    private static readonly Option<bool> Raw = new("--raw")
    {
        Description = "Store the input byte for byte. Otherwise a single line loses its line end",
    };

    public static Command Create()
    {
        var set = new Command("set", "Set one value of a Secret from standard input, and name the workloads that read it")
        {
            Name, Key, CommandContext.Namespace, Restart, Raw,
        };
        WaitOptions.AddTo(set);
        set.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context => SetAsync(context, parsed, cancellation)));
        return new Command("secret", "Set a password or a key without showing it on the command line") { set };
    }

    private static async Task<int> SetAsync(CommandContext context, ParseResult parsed, CancellationToken cancellation)
    {
        var metadata = new ObjectMeta { Name = parsed.GetRequiredValue(Name), Namespace = context.NamespaceOf(parsed) };
        string key = parsed.GetRequiredValue(Key);
        var wait = WaitOptions.Of(parsed);
        if (wait.IsWanted && !parsed.GetValue(Restart)) throw new UsageException("--wait needs --restart");
        if (Names.Subdomain(metadata.Name) is { } problem) throw new UsageException($"a Secret cannot have this name: {problem}");
        if (Names.DataKey(key) is not null)
        {
            throw new UsageException("a key has only letters, digits, dots, dashes and underscores. The value comes from standard input");
        }
        byte[] value = SecretInput.Read(key, parsed.GetValue(Raw));
        await StoreAsync(context.Client, new Secret { Metadata = metadata, Data = OrdinalMap<Bytes>.Empty.With(key, value) }, cancellation);

        HiveObject[] readers = await FindReadersAsync(new(context.Client, metadata.Namespace, cancellation), metadata.Name, key);
        if (readers.Length == 0) Console.WriteLine("No workload reads this value.");
        var restarted = new List<WaitTarget>();
        int code = 0;
        foreach (HiveObject reader in readers)
        {
            if (parsed.GetValue(Restart) && reader is Deployment or StatefulSet or DaemonSet)
            {
                (string title, string path) = (ObjectReader.TitleOf(reader), ObjectReader.PathOf(reader));
                code |= await RestartCommand.RestartAsync(context.Client, title, path, restarted, cancellation);
            }
            else Console.WriteLine(Describe(reader));
        }
        return await RolloutWait.FinishAsync(context, code, restarted, wait, cancellation);
    }

    private static async Task StoreAsync(KubernetesClient client, Secret secret, CancellationToken cancellation)
    {
        const string Query = "?fieldManager=hive-secret";
        string path = ObjectReader.PathOf(secret);
        JsonObject document = HiveJson.ToNode(secret);
        var patch = new JsonObject { ["data"] = document["data"]!.DeepClone() };
        ApiAnswer answer = await client.PatchAsync(path + Query, patch, KubernetesClient.MergePatch, cancellation);
        bool isNew = answer.Code == 404;
        if (isNew) answer = await client.CreateAsync(path[..path.LastIndexOf('/')] + Query, document, cancellation);
        CommandContext.ShowWarnings(answer);

        JsonObject stored = RefusalException.Demand(answer);
        Console.WriteLine($"{ObjectReader.TitleOf(secret)} {(isNew ? "created" : "configured")}");
        if (stored["metadata"]?["labels"]?[ComposeNames.ProjectLabel] is null) return;
        await Console.Error.WriteLineAsync("Warning: this Secret comes from a Compose file, whose next apply sets its own values again");
    }

    private static async Task<HiveObject[]> FindReadersAsync(ObjectReader objects, string name, string key)
    {
        bool IsValue(Reference used) => used.Kind == KindOf<Secret>.Definition && used.Name == name && (used.Key == "" || used.Key == key);

        return [.. (await ListWorkloadsAsync(objects)).Where(one => References.Of(WorkloadPods.TemplateOf(one)!.Spec).Any(IsValue))];
    }

    /// <summary>Lists all that runs pods, or will run some.</summary>
    public static async Task<HiveObject[]> ListWorkloadsAsync(ObjectReader objects)
    {
        return
        [
            .. await objects.ListAsync<Deployment>(),
            .. await objects.ListAsync<StatefulSet>(),
            .. await objects.ListAsync<DaemonSet>(),
            .. await objects.ListAsync<CronJob>(),
            .. (await objects.ListAsync<Job>()).Where(job => job.Status.Active > 0),
            .. (await objects.ListAsync<ReplicaSet>()).Where(set => set.Metadata.OwnerReferences.Count == 0),
            .. (await objects.ListAsync<Pod>()).Where(pod => !pod.Metadata.OwnerReferences.Any(IsListedAbove)),
        ];
    }

    private static bool IsListedAbove(OwnerReference owner) => owner.ApiVersion is "apps/v1" or "batch/v1";

    public static string Describe(HiveObject reader)
    {
        string title = ObjectReader.TitleOf(reader);
        return reader switch
        {
            CronJob => $"{title} reads it at its next run",
            Deployment or StatefulSet or DaemonSet =>
                $"{title} reads it, and may keep the old value until {ShellCommand.Cite($"hive restart -n {reader.Namespace} {title}")}",
            _ => $"{title} reads it, and may keep the old value until you replace it",
        };
    }
}
