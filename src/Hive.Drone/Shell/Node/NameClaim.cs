using Hive.Objects.Contracts;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Derives this machine's <see cref="NameStanding"/> from the queens' answers. A refusal is stored, so
/// that a copy of a machine stays idle after a restart without queens. Thread-safe.
/// </summary>
internal sealed class NameClaim
{
    /// <summary>The drone acts after this many ticks without an answer. Ticks stand still while the machine is paused.</summary>
    private const int PatientTicks = 20;

    /// <summary>A call that has failed at every queen counts as this many ticks.</summary>
    private const int FailureTicks = 5;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);
    private readonly Lock _gate = new();
    private readonly DroneOptions _options;
    private readonly string _bootId, _address, _file;

    /// <summary>The uid of the Node for which this machine was refused. Null if it was not.</summary>
    private string? _refusedFor;
    private int _silentTicks;

    public NameClaim(DroneOptions options, string bootId, string address)
    {
        (_options, _bootId, _address) = (options, bootId, address);
        _file = Path.Combine(options.DataDirectory, "refused");
        _refusedFor = File.Exists(_file) ? File.ReadAllText(_file).Trim() : null;
        Set(_refusedFor is null ? NameStanding.Asking : NameStanding.Refused);
    }

    public NameStanding Standing { get; private set; }

    public SessionRequest RequestFor(string nodeUid) => new(nodeUid, _bootId) { Address = _address, WasRefused = _refusedFor == nodeUid };

    /// <summary>Takes the answer to a request for a session.</summary>
    public void Answered(string nodeUid, LinkFate fate)
    {
        lock (_gate)
        {
            if (fate is LinkFate.Ok or LinkFate.Disputed) Store(fate == LinkFate.Ok ? null : nodeUid);
            if (_refusedFor is not null) Set(NameStanding.Refused);
            else if (fate == LinkFate.Ok) Set(NameStanding.Acting);
            else if (fate == LinkFate.Conflict) Set(NameStanding.Asking);
            _silentTicks = fate is LinkFate.Unreachable or LinkFate.Refused ? _silentTicks + FailureTicks : 0;
        }
    }

    /// <summary>The Node could not be read, so the drone cannot ask for a session.</summary>
    public void Failed()
    {
        lock (_gate) _silentTicks += FailureTicks;
    }

    /// <summary>Returns when the queens have decided, or have been silent for too long.</summary>
    public async Task WaitForDecisionAsync(CancellationToken cancellation)
    {
        while (Standing == NameStanding.Asking)
        {
            await Task.Delay(Tick, TimeProvider.System, cancellation);
            lock (_gate)
            {
                if (++_silentTicks >= PatientTicks && Standing == NameStanding.Asking) Set(NameStanding.Acting);
            }
        }
    }

    private void Set(NameStanding standing)
    {
        if (standing == Standing) return;
        Standing = standing;
        if (standing == NameStanding.Refused) _options.Log.NameRefused(_options.NodeName, _address);
        _options.StandingChanged(standing);
    }

    private void Store(string? refusedFor)
    {
        if (refusedFor == _refusedFor) return;
        _refusedFor = refusedFor;
        try
        {
            if (refusedFor is null) File.Delete(_file);
            else WholeFiles.Write(_file, refusedFor);
            WholeFiles.Sync(_options.DataDirectory);
        }
        catch (IOException failure)
        {
            _options.Log.Notice($"the queens' decision about this node's name cannot be stored: {failure.Message}");
        }
    }
}
