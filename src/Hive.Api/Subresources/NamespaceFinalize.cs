using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Verbs;

namespace Hive.Api.Subresources;

/// <summary>
/// PUT namespaces/NAME/finalize: the only way to change a namespace's finalizers. If the namespace
/// is being deleted and has no finalizer left, it is removed.
/// </summary>
public sealed class NamespaceFinalize(UpdateVerb update)
{
    public ValueTask<StatusError?> RunAsync(ResourceCall call) => update.RunAsync(call);
}
