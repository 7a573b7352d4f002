using System.Net;
using Hive.Objects.Contracts;

namespace Hive.Network.Dns;

/// <summary>
/// Remembers the last outside names that each pod has asked for in vain. A resolver tries the bare
/// name after its search domains, so the bare name replaces those longer forms.
/// </summary>
internal sealed class FailedLookups(TimeProvider clock)
{
    private const int MostOfPod = 2, MostPods = 512;

    /// <summary>Longer than the longest pause between two starts of a crashing container.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(6);

    private readonly Lock _gate = new();
    private readonly Dictionary<IPAddress, List<Failure>> _byPod = [];

    /// <param name="code">Null if no server has answered.</param>
    public void Count(IPAddress asker, DnsQuestion question, DnsCode? code)
    {
        // Some servers fail only for AAAA, which programs survive.
        if (question.Type != DnsType.A) return;
        string name = question.Name;
        lock (_gate)
        {
            if (!_byPod.TryGetValue(asker, out List<Failure>? failures))
            {
                if (code == DnsCode.Ok || _byPod.Count >= MostPods) return;
                _byPod[asker] = failures = [];
            }
            failures.RemoveAll(one => one.Name == name || one.Name.StartsWith($"{name}.", StringComparison.Ordinal));
            if (code != DnsCode.Ok) failures.Add(new Failure(name, code is null, clock.GetTimestamp()));
            if (failures.Count > MostOfPod) failures.RemoveAt(0);
        }
    }

    /// <summary>Forgets old failures, and returns the others.</summary>
    public FailedName[] Close()
    {
        lock (_gate)
        {
            foreach ((IPAddress pod, List<Failure> failures) in _byPod)
            {
                failures.RemoveAll(one => clock.GetElapsedTime(one.At) > Memory);
                if (failures.Count == 0) _byPod.Remove(pod);
            }
            IEnumerable<FailedName> all =
                from pod in _byPod
                from failure in pod.Value
                select new FailedName($"{pod.Key}", failure.Name, failure.IsUnanswered);
            return [.. all.OrderBy(one => one.Name, StringComparer.Ordinal)];
        }
    }

    private sealed record Failure(string Name, bool IsUnanswered, long At);
}
