using Hive.Drone.Contracts;
using Hive.Drone.Usage;

namespace Hive.Drone.Shell;

/// <summary>
/// Finds out that the node cannot make sandboxes. Only a sandbox without any wish of its pod counts, so
/// a broken pod cannot mark the node. Thread-safe.
/// </summary>
internal sealed class SandboxFailures
{
    /// <summary>With the pauses between attempts, the last of these comes after 7 s.</summary>
    public const int Attempts = 4;

    /// <summary>After this time the node takes pods again, because only a new pod can show that the fault has ended.</summary>
    public static readonly TimeSpan Lasts = TimeSpan.FromMinutes(1);

    private const int LongestHostname = 63, PodsRemembered = 1024;
    private readonly Lock _gate = new();
    private readonly Dictionary<PodUid, int> _failures = [];
    private (NodeFault? Fault, HostTime Until) _mark;

    public NodeFault? FaultAt(HostTime now)
    {
        lock (_gate) return now < _mark.Until ? _mark.Fault : null;
    }

    public void Failed(SandboxSpec spec, string message, HostTime now)
    {
        if (!IsOrdinary(spec)) return;
        lock (_gate)
        {
            if (_failures.Count > PodsRemembered) _failures.Clear();
            int count = _failures[spec.Pod.Uid] = _failures.GetValueOrDefault(spec.Pod.Uid) + 1;
            if (count == Attempts) _mark = (new NodeFault(NodeFault.SandboxesFail, $"no pod gets a sandbox: {message}"), now + Lasts);
        }
    }

    /// <summary>Forgets all failures, because a sandbox has started or their cause is known.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            _failures.Clear();
            _mark = default;
        }
    }

    private static bool IsOrdinary(SandboxSpec spec) =>
        spec is { Handler: "", Sysctls.IsEmpty: true, HostPorts.IsEmpty: true, SeLinux: null, Hostname.Length: <= LongestHostname }
        && !(spec.HostNetwork || spec.HostPid || spec.HostIpc || spec.HasOwnUsers || spec.IsPrivileged);
}
