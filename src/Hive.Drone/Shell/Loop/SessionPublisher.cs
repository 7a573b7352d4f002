using Hive.Drone.Contracts;
using Hive.Drone.Session;
using Hive.Objects.Contracts;

namespace Hive.Drone.Shell;

/// <summary>The owner of <see cref="NodeSession"/>. Stores its record, and then publishes its decisions. Thread-safe.</summary>
internal sealed class SessionPublisher
{
    private readonly Lock _gate = new();
    private readonly NodeSession _session;
    private readonly IDroneMachine _machine;
    private readonly DroneOptions _options;
    private volatile SessionView _current = new();

    public SessionPublisher(IDroneMachine machine, DroneOptions options)
    {
        (_machine, _options) = (machine, options);
        _session = new NodeSession(machine.Identity, machine.ReadName());
        Publish(_session.View);
    }

    public SessionView Current => _current;

    /// <inheritdoc cref="NodeSession.NextRequest"/>
    public SessionRequest? NextRequest()
    {
        lock (_gate) return _session.NextRequest();
    }

    public void Step(SessionInput input)
    {
        lock (_gate)
        {
            NameRecord stored = _session.Record;
            _session.Step(input);
            if (_session.Record != stored) _machine.StoreName(_session.Record);
            Publish(_session.View);
        }
    }

    private void Publish(SessionView view)
    {
        if (view == _current) return;
        bool isNewlyRefused = view.Standing == NameStanding.Refused && _current.Standing != NameStanding.Refused;
        bool isNewlyRemoved = view.State == SessionState.Removed && _current.State != SessionState.Removed;
        _current = view;
        if (isNewlyRemoved) _options.Log.NodeRemoved(_options.NodeName);
        else if (isNewlyRefused) _options.Log.NameRefused(_options.NodeName, _machine.Identity.Address);
        _options.SessionChanged(view);
    }
}
