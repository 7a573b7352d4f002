using System.Runtime.CompilerServices;

namespace Hive.Client.Connections;

// C# cannot overload by the name of a parameter. So each of these constructors has one more, and is chosen only for `patience:`.
public sealed partial class QueenPool
{
    [Obsolete("Use Timeout.")]
    public static TimeSpan Patience => Timeout;

    [Obsolete("Name the argument timeout."), OverloadResolutionPriority(-1)]
    public QueenPool(
        IReadOnlyList<Uri> queens, ClientCredentials credentials, TimeProvider? clock = null, TimeSpan? patience = null,
        ValueTuple _ = default)
        : this(queens, credentials, clock, timeout: patience)
    {
    }

    [Obsolete("Name the argument timeout."), OverloadResolutionPriority(-1)]
    public QueenPool(
        IReadOnlyList<Uri> queens, HttpMessageHandler handler, string? token = null, TimeProvider? clock = null, TimeSpan? patience = null,
        ValueTuple _ = default)
        : this(queens, handler, token, clock, timeout: patience)
    {
    }
}
