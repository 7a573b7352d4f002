using System.Diagnostics;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>
/// Moves the one address away from a drone of version 0.3.0 before its restart. Later drones hand it over
/// when they stop. That version does so only for a cordon, and the address stays away afterwards.
/// </summary>
internal sealed class EarlierHolder(UpgradeLink link, CancellationToken cancellation)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10), Round = TimeSpan.FromMilliseconds(100);

    /// <summary>The next holder announces the address within this time after the leader's decision.</summary>
    private static readonly TimeSpan Announcement = TimeSpan.FromSeconds(2);

    /// <summary>A failure only costs visitors the time of the restart, so it does not stop the upgrade.</summary>
    public static async Task MoveAddressAsync(CancellationToken cancellation)
    {
        UpgradeMember[] members = new MemberServices(cancellation).Members;
        if (members.All(member => member.IsQueen)) return;
        try
        {
            using var link = new UpgradeLink(members[^1]);
            await new EarlierHolder(link, cancellation).MoveFromAsync(members[^1].Name);
        }
        catch (Exception failure) when (failure is UpgradeException or UsageException or IOException)
        {
            Console.WriteLine($"the one address was not handed over: {failure.Message}");
        }
    }

    private async Task MoveFromAsync(string name)
    {
        if (await ReadHoldersAsync() is not [var holder, _, ..] || holder != name) return;
        Node[] nodes = await link.ListAsync<Node>($"/api/v1/nodes?fieldSelector=metadata.name%3D{name}", cancellation);
        if (nodes is not [var node] || !DroneReleases.IsBeforeVersion04(node) || node.Spec.Unschedulable) return;
        try
        {
            await link.CordonAsync(name, isCordoned: true, cancellation);
            await WaitForNextHolderAsync(name);
        }
        finally
        {
            await link.CordonAsync(name, isCordoned: false, CancellationToken.None);
        }
        await Task.Delay(Announcement, cancellation);
    }

    private async Task WaitForNextHolderAsync(string former)
    {
        var waited = Stopwatch.StartNew();
        while (waited.Elapsed < Patience)
        {
            IReadOnlyList<string> holders = await ReadHoldersAsync();
            if (holders is not [var holder, ..] || holder != former) return;
            await Task.Delay(Round, cancellation);
        }
    }

    private async Task<IReadOnlyList<string>> ReadHoldersAsync()
    {
        const string Path = $"/api/v1/services?fieldSelector=metadata.name%3D{IngressState.ServiceName}";
        Service[] services = await link.ListAsync<Service>(Path, cancellation);
        return IngressState.Of(services.FirstOrDefault(IngressState.IsItsService)).Holders;
    }
}
