using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Commands.Volumes;
using Hive.Timeline;

namespace Hive.Commands.TimeTravel;

/// <summary>Restores one object.</summary>
/// <param name="Then">Its old state. Null if it did not exist.</param>
/// <param name="Now">Its current state. Null if it does not exist.</param>
internal sealed record RestoreStep(ObjectKey Key, JsonObject? Then, JsonObject? Now)
{
    /// <summary>Why it is deliberately not restored. Null if it is.</summary>
    public string? LeftAlone { get; init; }

    /// <summary>The API server's error, if it refuses the object.</summary>
    public string? Refused { get; set; }

    public bool IsUnchanged => Then is not null && Now is not null && JsonNode.DeepEquals(ObjectContent.Of(Then), ObjectContent.Of(Now));

    /// <summary>
    /// The order of restoring: namespaces first and workloads last, because pods need the objects
    /// that they refer to.
    /// </summary>
    public int Rank => Key.Resource.Plural == "namespaces" ? 0
        : Key.Resource.Group is "apps" or "batch" || Key.Resource.Plural is "pods" or "replicationcontrollers" ? 2 : 1;
}

/// <summary>
/// Restores objects. Shows each step, lets the API server check it, asks the user, and reports what
/// could not be restored.
/// </summary>
internal sealed class Restoration(CommandContext context, IEnumerable<RestoreStep> steps)
{
    private readonly RestoreStep[] _steps = [.. steps.Where(step => !step.IsUnchanged).OrderBy(step => step.Rank)
        .ThenBy(step => step.Key.Path, StringComparer.Ordinal)];

    /// <param name="dryRun">Only shows the steps.</param>
    /// <param name="yes">Does not ask. If only missing objects are created, the user is never asked.</param>
    public async Task<int> RunAsync(bool dryRun, bool yes, CancellationToken cancellation)
    {
        foreach (RestoreStep step in _steps) await PreviewAsync(step, cancellation);
        RestoreStep[] open = [.. _steps.Where(step => step.LeftAlone is null && step.Refused is null)];
        bool refused = _steps.Any(step => step.Refused is not null);
        if (open.Length == 0)
        {
            Console.WriteLine(_steps.Length == 0 ? "Nothing to restore: there are no differences." : "Nothing was changed.");
            return refused ? CommandContext.Failed : 0;
        }
        int deletions = open.Count(step => step.Then is null);
        if (dryRun)
        {
            Console.WriteLine(
                $"{Count(open.Length - deletions)} would be restored{(deletions > 0 ? $", {deletions} deleted" : "")}. Nothing was changed.");
            return refused ? CommandContext.Failed : 0;
        }
        if (!yes && open.Any(step => step.Now is not null)
            && !Confirmation.Ask(Question(open.Length - deletions, deletions), "nothing was restored"))
        {
            return CommandContext.Misused;
        }
        int restored = 0, deleted = 0;
        foreach (RestoreStep step in open)
        {
            ApiAnswer answer = await SendAsync(step, dryRun: false, cancellation);
            if (answer.Ok && step.Then is null) deleted++;
            else if (answer.Ok) restored++;
            else Console.WriteLine($"! {step.Key}: not restored: {TerminalText.Escape(answer.Message)}");
        }
        int failed = open.Length - restored - deleted;
        Console.WriteLine(
            $"{Count(restored)} restored{(deleted > 0 ? $", {deleted} deleted" : "")}{(failed > 0 ? $", {failed} not changed" : "")}.");
        return failed == 0 && !refused ? 0 : CommandContext.Failed;
    }

    internal static string Question(int restorations, int deletions) =>
        deletions == 0 ? $"Restore {Count(restorations)}?"
        : restorations == 0 ? $"Delete {Count(deletions)}?"
        : $"Restore {Count(restorations)} and delete {deletions}?";

    private async Task PreviewAsync(RestoreStep step, CancellationToken cancellation)
    {
        // Objects in a missing namespace can be checked only after the namespace was created.
        bool checkable = !_steps.Any(other => other is { Rank: 0, Now: null } && other.Key.Name == step.Key.Namespace);
        if (step.LeftAlone is null && checkable && await SendAsync(step, dryRun: true, cancellation) is { Ok: false } refused)
        {
            step.Refused = $"cannot be restored: {TerminalText.Escape(refused.Message)}";
        }
        if ((step.LeftAlone ?? step.Refused) is { } why)
        {
            Console.WriteLine($"! {step.Key}: {why}");
            return;
        }
        Console.WriteLine($"{(step.Now is null ? '+' : step.Then is null ? '-' : '~')} {step.Key}");
        if (step.Then is null || step.Now is null) return;
        DifferenceText.WriteFields(Console.Out, FieldChanges.OfObject(step.Now, step.Then));
    }

    private async Task<ApiAnswer> SendAsync(RestoreStep step, bool dryRun, CancellationToken cancellation)
    {
        string query = $"?fieldManager=hive-rollback{(dryRun ? "&dryRun=All" : "")}";
        if (step.Then is null) return await context.Client.DeleteAsync(step.Key.Path, DeleteOptions(step, dryRun), cancellation);
        if (step.Now is not null)
        {
            return await context.Client.ReplaceAsync(step.Key.Path + query, ObjectContent.ToReplace(step.Then, step.Now), cancellation);
        }
        if (step.Key.Resource is { Group: "", Plural: "persistentvolumeclaims" } && !dryRun
            && await ReserveVolumeAsync(step, cancellation) is { } failed)
        {
            return failed;
        }
        string collection = step.Key.Resource.CollectionPath(step.Key.Namespace);
        ApiAnswer answer = await context.Client.CreateAsync(collection + query, ObjectContent.ToCreate(step.Then), cancellation);
        if (answer.Reason != "AlreadyExists") return answer;
        // Some objects are created automatically in a new namespace.
        ApiAnswer made = await context.Client.GetAsync(step.Key.Path, cancellation);
        return made is { Ok: true, Body: { } now }
            ? await context.Client.ReplaceAsync(step.Key.Path + query, ObjectContent.ToReplace(step.Then, now), cancellation)
            : answer;
    }

    /// <summary>Lets a claim that is created again get its former volume. Null if the claim can be created now.</summary>
    private async Task<ApiAnswer?> ReserveVolumeAsync(RestoreStep step, CancellationToken cancellation)
    {
        try
        {
            var claim = VolumeObjects.Read<Objects.PersistentVolumeClaim>(step.Then);
            if (await new DeletedVolumes(context.Client, cancellation).ReserveForAsync(claim) is { } lack)
            {
                Console.WriteLine($"! {step.Key}: gets a new volume: {TerminalText.Escape(lack)}");
            }
            return null;
        }
        catch (VolumeFailure failure)
        {
            return new ApiAnswer(0, null, Client.Connections.Fate.Answered, failure.Message);
        }
    }

    /// <summary>
    /// Options that delete only the object that was shown, not a newer one with the same name.
    /// </summary>
    private static JsonObject DeleteOptions(RestoreStep step, bool dryRun)
    {
        var options = new JsonObject
        {
            ["propagationPolicy"] = "Background",
            ["preconditions"] = new JsonObject { ["uid"] = (string?)step.Now?["metadata"]?["uid"] },
        };
        if (dryRun) options["dryRun"] = new JsonArray("All");
        return options;
    }

    private static string Count(int objects) => $"{objects} object{(objects == 1 ? "" : "s")}";
}
