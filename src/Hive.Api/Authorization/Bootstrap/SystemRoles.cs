using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Api.Authorization.Bootstrap;

/// <summary>Stores the default roles and bindings of kube-system that are missing when this queen starts.</summary>
internal sealed class SystemRoles(ObjectStorage storage, ObjectWriter writer)
{
    private static readonly TimeSpan TryAgainAfter = TimeSpan.FromSeconds(2);

    private static WriteIntent Intent => WriteIntent.OfServer(new Caller("system:apiserver", [Caller.Masters]), "hive-roles");

    /// <summary>Ends when all exist.</summary>
    public async Task RunAsync(LoopRun run)
    {
        foreach (HiveObject item in DefaultRoles.OfNamespaces)
        {
            KindDefinition kind = item is Role ? KindOf<Role>.Definition : KindOf<RoleBinding>.Definition;
            // In a new cluster, the namespace does not exist yet.
            while (storage.Find(storage.Local, kind, item.Metadata.Namespace, item.Metadata.Name) is null
                && (await writer.CreateAsync(kind, item, Intent, run.Cancellation)).Error is { } error)
            {
                run.FailIfRefused(error);
                await run.PauseAsync(TryAgainAfter);
            }
        }
    }
}
