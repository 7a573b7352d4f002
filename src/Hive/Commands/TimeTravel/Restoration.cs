using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Terminal;
using Hive.Timeline;
using Hive.Transfer.Volumes;

namespace Hive.Commands.TimeTravel;

/// <summary>
/// Restores objects. Shows each step, lets the API server check it, asks the user, and reports what
/// could not be restored.
/// </summary>
/// <param name="newVolumes">A claim whose former volume is gone may get an empty one.</param>
internal sealed class Restoration(CommandContext context, IReadOnlyList<RestoreStep> steps, bool newVolumes)
{
    /// <summary>Maximum number of attempts to write an object whose status changes meanwhile.</summary>
    private const int Tries = 10;

    /// <summary>How often, and after which pause, an object is sent again until its restored definition is served.</summary>
    private const int DefinitionLooks = 40;
    private static readonly TimeSpan DefinitionPause = TimeSpan.FromMilliseconds(250);

    private readonly RestoreStep[] _steps = [.. steps.Where(step => !step.IsUnchanged || step.LeftAlone is not null)
        .DistinctBy(step => step.Key.Path).OrderBy(step => step.Rank).ThenBy(step => step.Key.Path, StringComparer.Ordinal)];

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
        if (!await HasAllVolumesAsync(open, cancellation) && !newVolumes)
        {
            Console.WriteLine("Nothing was changed, so that no program starts on an empty volume. --new-volumes goes on without the data.");
            return CommandContext.Failed;
        }
        MentionHelm(open);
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
        var restored = new List<RestoreStep>();
        int deleted = 0;
        foreach (RestoreStep step in open)
        {
            ApiAnswer answer = await SendAsync(step, dryRun: false, cancellation);
            if (answer.Ok && step.Then is null) deleted++;
            else if (answer.Ok) restored.Add(step);
            else Console.WriteLine($"! {step.Key}: not restored: {TerminalText.Escape(answer.Message)}");
            // A StatefulSet would create the claim itself, without its data.
            if (!answer.Ok && step is { Key.IsClaim: true, Now: null } && !newVolumes) break;
        }
        var links = new OwnerLinks(context, cancellation);
        foreach (RestoreStep step in restored)
        {
            if (await links.RestoreAsync(step) is { } lack) Console.WriteLine($"! {step.Key}: {TerminalText.Escape(lack)}");
        }
        int failed = open.Length - restored.Count - deleted;
        Console.WriteLine($"{Count(restored.Count)} restored{(deleted > 0 ? $", {deleted} deleted" : "")}"
            + $"{(failed > 0 ? $", {failed} not changed" : "")}.");
        return failed == 0 && !refused ? 0 : CommandContext.Failed;
    }

    internal static string Question(int restorations, int deletions) =>
        deletions == 0 ? $"Restore {Count(restorations)}?"
        : restorations == 0 ? $"Delete {Count(deletions)}?"
        : $"Restore {Count(restorations)} and delete {deletions}?";

    private async Task PreviewAsync(RestoreStep step, CancellationToken cancellation)
    {
        if (step is { LeftAlone: null, LacksPlace: false } && await SendAsync(step, dryRun: true, cancellation) is { Ok: false } refused)
        {
            step.Refused = $"cannot be restored: {TerminalText.Escape(refused.Message)}";
        }
        if ((step.LeftAlone ?? step.Refused) is { } why)
        {
            Console.WriteLine($"! {step.Key}: {why}");
            return;
        }
        string note = step.RecordOf is { } release ? $"  (a record of the Helm release {release})"
            : step is { Key.IsClaim: true, Then: null } ? "  (with its volume and the data in it)" : "";
        Console.WriteLine($"{(step.Now is null ? '+' : step.Then is null ? '-' : '~')} {step.Key}{note}");
        if (step is { Then: { } then, Now: { } now, RecordOf: null })
        {
            DifferenceText.WriteFields(Console.Out, FieldChanges.OfObject(now, then));
        }
    }

    /// <summary>Names each claim whose data cannot be had back. False if there is one.</summary>
    private async Task<bool> HasAllVolumesAsync(IEnumerable<RestoreStep> open, CancellationToken cancellation)
    {
        bool hasAll = true;
        foreach (RestoreStep step in open.Where(step => step is { Key.IsClaim: true, Now: null }))
        {
            if (await ReserveVolumeAsync(step, dryRun: true, cancellation) is not { } lack) continue;
            Console.WriteLine($"! {step.Key}: {(newVolumes ? "gets a new, empty volume" : "cannot get its data back")}: {lack}");
            hasAll = false;
        }
        return hasAll;
    }

    private async Task<ApiAnswer> SendAsync(RestoreStep step, bool dryRun, CancellationToken cancellation)
    {
        if (step.Then is null) return await context.Client.DeleteAsync(step.Key.Path, DeleteOptions(step, dryRun), cancellation);
        if (step is { Key.IsClaim: true, Now: null } && !dryRun && await ReserveVolumeAsync(step, dryRun, cancellation) is { } lack
            && !newVolumes)
        {
            return new ApiAnswer(0, null, Client.Connections.Fate.Answered, lack);
        }
        ApiAnswer answer = await WriteAsync(step.Now);
        for (int look = 0; step.LacksPlace && answer.Code == 404 && look < DefinitionLooks; look++)
        {
            await Task.Delay(DefinitionPause, cancellation);
            answer = await WriteAsync(null);
        }
        // Some objects are created automatically in a new namespace, and controllers write the status of others.
        for (int attempt = 1; attempt < Tries && answer.Code == 409; attempt++)
        {
            if (await context.Client.GetAsync(step.Key.Path, cancellation) is not { Ok: true, Body: { } now }) break;
            if (step.Now is { } shown && !JsonNode.DeepEquals(ObjectContent.Of(shown), ObjectContent.Of(now))) break;
            answer = await WriteAsync(now);
        }
        return answer;

        Task<ApiAnswer> WriteAsync(JsonObject? now)
        {
            var request = RestoreRequest.Of(step.Key.Path, step.Then, now);
            string path = request.Path + (dryRun ? "&dryRun=All" : "");
            return now is null
                ? context.Client.CreateAsync(path, request.Body, cancellation)
                : context.Client.ReplaceAsync(path, request.Body, cancellation);
        }
    }

    /// <summary>Lets a claim that is created again get its former volume. Returns why it cannot, or null.</summary>
    private async Task<string?> ReserveVolumeAsync(RestoreStep step, bool dryRun, CancellationToken cancellation)
    {
        try
        {
            var claim = VolumeObjects.Read<Objects.PersistentVolumeClaim>(step.Then);
            string? lack = await new DeletedVolumes(context.Client, cancellation).ReserveForAsync(claim, dryRun);
            return lack is null ? null : TerminalText.Escape(lack);
        }
        catch (VolumeFailure failure)
        {
            throw new UsageException($"the volume of {step.Key} cannot be restored: {TerminalText.Escape(failure.Message)}");
        }
    }

    /// <summary>Helm does not know of a rollback that leaves its records alone.</summary>
    private void MentionHelm(IEnumerable<RestoreStep> open)
    {
        foreach (string? release in open.Select(step => step.Then).OfType<JsonObject>().Select(HelmRelease.Installing).Distinct())
        {
            if (release is null || steps.Any(step => step.RecordOf == release)) continue;
            Console.WriteLine(HelmRelease.Reminder(TerminalText.Escape(release)));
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
