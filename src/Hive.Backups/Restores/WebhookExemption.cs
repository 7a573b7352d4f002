using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer;
using Hive.Transfer.Copying;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>
/// Lets the restore of a cluster bind and fill its claims while webhooks have no pods. Waiting would not help,
/// because a webhook may need one of these claims. New claims and all other kinds still pass each webhook.
/// </summary>
/// <param name="saved">The state of the backup.</param>
internal sealed class WebhookExemption(KubernetesClient client, SavedState saved, IReporter reporter)
{
    /// <summary>The name of the match condition. A repeated command finds by it what a killed one has left.</summary>
    public const string Name = "hive.io/restore";

    private const string Expression = "!(request.resource.group == '' && (request.resource.resource == 'persistentvolumes' "
        + "|| request.resource.resource == 'persistentvolumeclaims' && request.operation == 'UPDATE'))";

    private static readonly TimeSpan RemovalPatience = TimeSpan.FromSeconds(30);

    /// <summary>Runs the loads with the exemption, and removes it afterwards, also if they fail.</summary>
    /// <param name="patience">How long to wait for a queen.</param>
    public async Task<T> RunAsync<T>(Func<Task<T>> load, TimeSpan patience, CancellationToken cancellation)
    {
        HiveObject[] all = [.. saved.All<MutatingWebhookConfiguration>(), .. saved.All<ValidatingWebhookConfiguration>()];
        HiveObject[] blocking = [.. all.Where(one => HooksForVolumes(HiveJson.ToNode(one)).Any())];
        if (blocking.Length == 0) return await load();

        string names = string.Join(", ", blocking.Select(one => one.Name));
        reporter.Say($"Until the volumes are loaded, changes of claims and volumes skip these webhooks: {names}");
        try
        {
            foreach (HiveObject configuration in blocking) await SetAsync(configuration, isExempt: true, patience, cancellation);
            return await load();
        }
        finally
        {
            foreach (HiveObject configuration in blocking) await RemoveAsync(configuration);
        }
    }

    private static IEnumerable<JsonObject> HooksForVolumes(JsonObject configuration) =>
        CopyOrder.BlockingWebhooks(new SavedObject(configuration)).Where(hook => hook.Items("rules").Any(CopyOrder.NamesVolumes));

    private static bool IsExemption(JsonNode? condition) => $"{condition?["name"]}" == Name;

    private async Task RemoveAsync(HiveObject configuration)
    {
        try
        {
            await SetAsync(configuration, isExempt: false, RemovalPatience, CancellationToken.None);
        }
        catch (VolumeFailure failure)
        {
            reporter.Warn($"{failure.Message}. If it has the match condition {Name}, remove that");
        }
    }

    private Task SetAsync(HiveObject configuration, bool isExempt, TimeSpan patience, CancellationToken cancellation)
    {
        string path = VolumeObjects.PathOf(KindCatalog.BuiltIn.Of(configuration), "", configuration.Name);
        string failure = $"no queen has answered for the {configuration.Kind} {configuration.Name}";
        return new VolumeObjects(client, cancellation).UntilAsync(() => TrySetAsync(path, isExempt, cancellation), patience, failure);
    }

    /// <summary>Returns false if no queen answers yet, or another writer was first.</summary>
    private async Task<bool> TrySetAsync(string path, bool isExempt, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync(path, cancellation);
        if (answer is { Ok: true, Body: { } configuration })
        {
            foreach (JsonObject hook in configuration.Items("webhooks")) (hook["matchConditions"] as JsonArray)?.RemoveAll(IsExemption);
            foreach (JsonObject hook in isExempt ? HooksForVolumes(configuration) : [])
            {
                JsonNode condition = new JsonObject { ["name"] = Name, ["expression"] = Expression };
                (hook["matchConditions"] ??= new JsonArray()).AsArray().Add(condition);
            }
            answer = await client.ReplaceAsync(path, configuration, cancellation);
        }
        if (answer.Code is 400 or 422) throw VolumeFailure.Of(answer);
        return answer.Ok || answer.Code == 404;
    }
}
