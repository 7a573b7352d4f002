using Hive.Api.Storage;
using Hive.Objects;

namespace Hive.Api.Watch;

/// <summary>
/// Ends a watch of custom resources when their definition changes or is deleted, as Kubernetes does.
/// Otherwise the watch would go on with the old schema, and leave out new fields.
/// </summary>
internal sealed class DefinitionGuard(ServedResources served, KindDefinition kind)
{
    /// <summary>Time for the events about the objects that were deleted with their definition.</summary>
    private static readonly TimeSpan LastEvents = TimeSpan.FromSeconds(1);

    /// <summary>True if the kind is served by another definition now.</summary>
    public bool IsReplaced => kind is CustomKind watched && Find() is CustomKind present && present.Origin != watched.Origin;

    /// <summary>Returns when the watch has to end, or when it is cancelled.</summary>
    public async Task GuardAsync(CancellationTokenSource ending, TimeProvider time)
    {
        if (kind is not CustomKind) return;
        for (Task changed = served.Changed; Find() is not null && !IsReplaced; changed = served.Changed)
        {
            await changed.WaitAsync(ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ending.IsCancellationRequested) return;
        }
        if (!IsReplaced) await Task.Delay(LastEvents, time, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ending.CancelAsync();
    }

    private KindDefinition? Find() =>
        served.Current.TryFind(kind.Group, kind.Version, kind.Plural, out KindDefinition? found) ? found : null;
}
