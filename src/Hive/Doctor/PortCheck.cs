using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Hive.Commands.Health;
using Hive.Configuration;
using Hive.Local;

namespace Hive.Doctor;

/// <summary>
/// Checks whether this machine's members can listen on their ports, now and at the next start.
/// </summary>
internal sealed class PortCheck : ICheck
{
    public async Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        if (patient.Cluster is not { } cluster) return [];
        var findings = new List<Finding>();
        IEnumerable<(string Name, string[] Addresses)> members = [.. cluster.Queens.Select(q => (q.Name, q.Listens)),
            .. cluster.Drones.Select(d => (d.Name, new[] { d.Listen }))];
        foreach ((string name, string[] addresses) in members)
        {
            if (!LocalEntry.IsOfThisMachine(IPEndPoint.Parse(addresses[0]).Address)) continue;
            findings.Add(await JudgeAsync(name, addresses, cancellation));
        }
        return findings;
    }

    private static async Task<Finding> JudgeAsync(string name, string[] addresses, CancellationToken cancellation)
    {
        string[] risky = [.. addresses.Where(address => ListenAddresses.IsOfKernel(IPEndPoint.Parse(address).Port))];
        if (risky.Length > 0)
        {
            return new Finding($"ports of {name}", Verdict.Warning, $"{string.Join(", ", risky)} can be used by any outgoing connection",
                "choose ports below 30000 in the cluster file");
        }
        int taken = addresses.Count(address => ListenAddresses.Try(IPEndPoint.Parse(address)) == SocketError.AddressAlreadyInUse);
        if (taken == 0) return new Finding($"ports of {name}", Verdict.Ok, "free, so the member is not running");
        if (taken == addresses.Length) return new Finding($"ports of {name}", Verdict.Ok, "in use, so the member seems to be running");
        try
        {
            await ListenAddresses.WaitUntilFreeAsync(name, addresses, TimeSpan.Zero, cancellation);
            return new Finding($"ports of {name}", Verdict.Ok, "free, so the member is not running");
        }
        catch (UsageException explained)
        {
            return new Finding($"ports of {name}", Verdict.Bad,
                string.Create(CultureInfo.InvariantCulture, $"{taken} of {addresses.Length} are taken"), explained.Message);
        }
    }
}
