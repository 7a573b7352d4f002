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

    private const string RefusalFile = "refused", HardwareFile = "hardware";
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);
    private readonly Lock _gate = new();
    private readonly DroneOptions _options;
    private readonly string _bootId, _address;
    private readonly string? _hardware;

    /// <summary>The hardware with which this folder had its last session.</summary>
    private string? _lastHardware;

    /// <summary>The uid of the Node for which this machine was refused. Null if it was not.</summary>
    private string? _refusedFor;
    private int _silentTicks;

    public NameClaim(DroneOptions options, string bootId, string address)
    {
        (_options, _bootId, _address) = (options, bootId, address);
        _hardware = MachineAddress.HardwareOf(MachineAddress.Of(options));
        (_refusedFor, _lastHardware) = (Read(RefusalFile), Read(HardwareFile));
        Set(_refusedFor is null ? NameStanding.Asking : NameStanding.Refused);
    }

    public NameStanding Standing { get; private set; }

    /// <summary>True if this machine was refused, or its folder had its last session on other hardware.</summary>
    public bool MayBeCopy => _refusedFor is not null || IsOnOtherHardware == true;

    private bool? IsOnOtherHardware => _hardware is null || _lastHardware is null ? null : _hardware != _lastHardware;

    public SessionRequest RequestFor(string nodeUid) => new(nodeUid, _bootId)
    {
        Address = _address,
        Hardware = _hardware,
        IsOnOtherHardware = IsOnOtherHardware,
        // Volumes belong to the name, so a refusal outlasts its Node.
        WasRefused = _refusedFor is not null,
    };

    /// <summary>Takes the answer to a request for a session.</summary>
    public void Answered(string nodeUid, LinkFate fate)
    {
        lock (_gate)
        {
            if (fate is LinkFate.Ok or LinkFate.Disputed) Store(RefusalFile, ref _refusedFor, fate == LinkFate.Ok ? null : nodeUid);
            if (fate == LinkFate.Ok) Store(HardwareFile, ref _lastHardware, _hardware);
            if (_refusedFor is not null) Set(NameStanding.Refused);
            else if (fate is LinkFate.Ok or LinkFate.EarlierBoot) Set(NameStanding.Acting);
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

    private string? Read(string name)
    {
        string file = Path.Combine(_options.DataDirectory, name);
        return File.Exists(file) ? SystemFile.ReadText(file).Trim() : null;
    }

    private void Store(string name, ref string? stored, string? value)
    {
        if (value == stored) return;
        stored = value;
        string file = Path.Combine(_options.DataDirectory, name);
        try
        {
            if (value is null) File.Delete(file);
            else WholeFiles.Write(file, value);
            HostCalls.SyncDirectory(_options.DataDirectory);
        }
        catch (IOException failure)
        {
            _options.Log.Notice($"the queens' decision about this node's name cannot be stored: {failure.Message}");
        }
    }
}
