namespace Hive.Alerts;

/// <summary>Who gets messages.</summary>
public sealed record Audience(IReadOnlyList<Receiver> Receivers, IReadOnlyList<Silence> Silences)
{
    /// <summary>True if silences cover the trouble's object, or all workloads that a cause in their namespace holds up.</summary>
    /// <param name="present">The trouble as it is now, if that is known. It may have spread, or have another cause.</param>
    public bool IsSilenced(Incident incident, DateTimeOffset now, Alert? present = null)
    {
        present ??= new Alert(incident.Topic, incident.Rule, incident.Symptom);
        bool IsCovered(Topic topic) => Silences.Any(silence => silence.Covers(topic, present.Rule, now));
        if (IsCovered(present.Topic) || (present.Machine is { } node && IsCovered(node))) return true;
        Topic[] workloads = [.. present.Affected.Prepend(present.Topic).Where(topic => topic.IsOfWorkload())];
        return present.Topic.Namespace.Length > 0 && workloads.Length > 0 && workloads.All(IsCovered);
    }

    /// <summary>The names of the receivers that should know of an incident now.</summary>
    public IEnumerable<string> For(Incident incident, DateTimeOffset now, Alert? present) =>
        IsSilenced(incident, now, present) ? [] : Receivers.Where(one => one.Wants(incident.Topic)).Select(one => one.Name);
}

/// <summary>A moment by two clocks.</summary>
/// <param name="Steady">Never jumps, and measures all waits.</param>
public readonly record struct AlertTime(DateTimeOffset Wall, TimeSpan Steady);
