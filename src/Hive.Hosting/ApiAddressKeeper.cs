using System.Net;
using System.Net.Sockets;
using Hive.Configuration;
using Hive.Platform;
using Hive.Platform.Loops;
using Hive.Queen;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>
/// Holds the cluster's <c>apiAddress</c> while this queen leads. The address needs no election of its own:
/// a leader that loses its majority steps down, and the next leader's announcements overrule it until then.
/// </summary>
/// <param name="address">Null if the cluster has no such address.</param>
internal sealed class ApiAddressKeeper(IQueen queen, SharedAddress? address, ILogger log)
{
    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(200);

    private readonly AnnouncementRhythm _rhythm = new(firstTurns: 25, turnsBetween: 10);
    private bool _isHeld;
    private string? _lastProblem;

    /// <summary>Null if the cluster has no such address.</summary>
    /// <exception cref="UsageException">This queen could not hold it.</exception>
    public static SharedAddress? Open(ClusterFile cluster, QueenEntry self)
    {
        if (cluster.ApiAddress is not { } text) return null;
        string cannot = $"{self.Name} cannot hold the \"apiAddress\" {text}: ";
        try
        {
            return new SharedAddress(IPEndPoint.Parse(text).Address, IPEndPoint.Parse(self.Home).Address);
        }
        catch (UnauthorizedAccessException)
        {
            throw new UsageException(cannot + "it needs root, or CAP_NET_ADMIN and CAP_NET_RAW. For a service, run `hive install` again");
        }
        catch (IOException unfit)
        {
            throw new UsageException(cannot + $"{unfit.Message}. Choose an unused address of that network, or use a load balancer");
        }
    }

    /// <summary>
    /// Runs until cancelled, and then gives the address up. It is no <see cref="LeaderLoop"/>, because a
    /// former leader must repeat a release that has failed.
    /// </summary>
    public async Task RunAsync(LoopRun run)
    {
        if (address is null) return;
        try
        {
            while (true)
            {
                Follow(address, queen.Status.IsLeader, run);
                await run.PauseAsync(Turn);
            }
        }
        finally
        {
            Follow(address, leads: false, run);
        }
    }

    private void Follow(SharedAddress shared, bool leads, LoopRun run)
    {
        try
        {
            if (leads) Hold(shared);
            else if (_isHeld) Release(shared);
        }
        catch (IOException failure)
        {
            if (failure.Message != _lastProblem) log.ApiAddressStuck(shared.Address, failure.Message);
            _lastProblem = failure.Message;
            run.Fail(failure.Message);
        }
    }

    private void Hold(SharedAddress shared)
    {
        shared.Hold();
        if (!_isHeld) log.ApiAddressTaken(shared.Address);
        _isHeld = true;
        if (_rhythm.NextTurn()) shared.Announce();
    }

    private void Release(SharedAddress shared)
    {
        shared.Release();
        _rhythm.Restart();
        (_isHeld, _lastProblem) = (false, null);
        log.ApiAddressReleased(shared.Address);
    }
}
