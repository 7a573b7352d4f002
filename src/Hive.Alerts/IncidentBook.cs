using System.Collections.Immutable;
using Hive.Diagnoses;

namespace Hive.Alerts;

/// <summary>Turns a series of reports into incidents.</summary>
public sealed class IncidentBook(Ledger stored)
{
    private const string NodeOutage = "node-not-ready";

    private readonly Dictionary<Topic, Track> _tracks = stored.Incidents.Where(one => one.Ended is null).DistinctBy(one => one.Topic)
        .ToDictionary(one => one.Topic, one => new Track { Incident = one });

    private TimeSpan? _lastLook;

    /// <summary>The same instance as long as nothing changes.</summary>
    public Ledger Ledger { get; internal set; } = stored;

    /// <summary>Takes one report of the whole cluster.</summary>
    public void See(Report report, Audience audience, AlertTime now)
    {
        // An "unknown" that names no namespace holds for all of them. It says nothing about nodes and queens.
        bool isVague = report is { Verdict: Health.Unknown, IsCut: false, Undecided: [] };
        bool IsUndecided(string space) => isVague ? space.Length > 0 : report.Undecided.Contains(space);
        See(Alert.Of(report), space => report.Unexamined?.Contains(space) == false && !IsUndecided(space), audience, now);
    }

    /// <summary>Takes the troubles of one moment.</summary>
    /// <param name="isExamined">Whether the report has all troubles of a namespace. The empty name stands for the rest.</param>
    public void See(IEnumerable<Alert> alerts, Func<string, bool> isExamined, Audience audience, AlertTime now)
    {
        TimeSpan step = now.Steady - (_lastLook ?? now.Steady);
        if (step > AlertLimits.LongestStep) step = AlertLimits.LongestStep;
        _lastLook = now.Steady;
        ILookup<Topic, Alert> seen = alerts.Where(alert => audience.Receivers.Any(one => one.Wants(alert.Topic))).ToLookup(TopicOf);
        foreach (IGrouping<Topic, Alert> same in seen) _tracks.TryAdd(same.Key, new Track());
        // A report folds a trouble into a wider one that affects its object. That is no recovery.
        HashSet<Topic> folded = [.. seen.SelectMany(same => same).SelectMany(alert => alert.Affected)];
        foreach ((Topic topic, Track track) in _tracks)
        {
            track.Advance(seen[topic].FirstOrDefault(), isExamined(topic.Namespace) && !folded.Contains(topic), step, now);
        }
        ReplaceByOutages(audience, now);
        Track[] nodes = [.. _tracks.Values.Where(track => track.Alert?.Rule == NodeOutage && track.IsPresent)];
        foreach (Track track in _tracks.Values.Where(track => nodes.Any(track.IsEffectOf))) track.Seen = TimeSpan.Zero;
        CloseDue(audience, now.Wall);
        OpenDue(now.Wall);
    }

    /// <summary>The last state of an open incident's trouble. Null if this leader has not seen it.</summary>
    internal Alert? AlertOf(Incident incident) => incident.Ended is null ? _tracks.GetValueOrDefault(incident.Topic)?.Alert : null;

    internal void Change(long number, Func<Incident, Incident> change)
    {
        int at = Ledger.Incidents.FindIndex(one => one.Number == number);
        if (at >= 0) Ledger = Ledger with { Incidents = Ledger.Incidents.SetItem(at, change(Ledger.Incidents[at])) };
    }

    /// <summary>A cause moves from a workload to its root when it hits a second workload, and back. It stays one incident.</summary>
    private Topic TopicOf(Alert alert)
    {
        if (_tracks.ContainsKey(alert.Topic) || alert.Topic.Namespace.Length == 0) return alert.Topic;
        foreach ((Topic topic, Track track) in _tracks)
        {
            if (track.Alert is not { } last || topic.IsWarning != alert.Topic.IsWarning) continue;
            if (topic.HasDeadline != alert.Topic.HasDeadline) continue;
            if (last.Undo.Length > 0 && last.Undo == alert.Undo) return topic;
            if (last.Rule != alert.Rule) continue;
            if (last.Topic == alert.Topic || alert.Affected.Contains(last.Topic) || last.Affected.Contains(alert.Topic)) return topic;
        }
        return alert.Topic;
    }

    /// <summary>False while another one is about to be due, unless one has waited long enough for that.</summary>
    private static bool IsGathered(TimeSpan[] overdue) =>
        overdue.Any(time => time >= AlertLimits.Gather) || !overdue.Any(time => time < TimeSpan.Zero && time >= -AlertLimits.Gather);

    private void CloseDue(Audience audience, DateTimeOffset now)
    {
        bool isGathered = IsGathered([.. _tracks.Values.Where(one => one.Incident is not null).Select(one => one.Away - one.Calm)]);
        foreach ((Topic topic, Track track) in _tracks.Where(pair => pair.Value.Away >= pair.Value.Calm).ToArray())
        {
            if (track.Incident is not null && !isGathered) continue;
            _tracks.Remove(topic);
            Close(track, audience, now);
        }
    }

    private void Close(Track track, Audience audience, DateTimeOffset now)
    {
        if (track.Incident is not { } open) return;
        // A receiver that could not be reached meanwhile still learns that there was a trouble.
        Change(open.Number, one => one with { Ended = now, Told = [.. one.Told.Union(audience.For(one, now, track.Alert))] });
    }

    /// <summary>Gives a node's outage an incident of its own. Otherwise an open incident of that node would hide the outage.</summary>
    private void ReplaceByOutages(Audience audience, AlertTime now)
    {
        foreach ((Topic topic, Track track) in _tracks.Where(pair => pair.Value.HidesOutage))
        {
            // Under a silence, only the end would be sent, although the node is down.
            if (audience.IsSilenced(track.Incident!, now.Wall, track.Alert)) continue;

            // The node has not been well in between, so this is no further relapse.
            int relapses = track.Incident!.Relapses;
            Close(track, audience, now.Wall);
            track.RestartAtOutage(now);
            Open(topic, track, relapses, now.Wall);
        }
    }

    private void OpenDue(DateTimeOffset now)
    {
        var waiting = _tracks.Where(pair => pair.Value is { Incident: null, IsPresent: true } && HasRoom(pair.Key)).ToArray();
        if (!IsGathered([.. waiting.Select(pair => pair.Value.Overdue)])) return;
        foreach ((Topic topic, Track track) in waiting.Where(pair => pair.Value.Overdue >= TimeSpan.Zero && HasRoom(pair.Key)))
        {
            Incident? earlier = Ledger.Incidents.FindLast(one => one.Topic == topic && now - one.Ended < AlertLimits.Relapse);
            Open(topic, track, relapses: earlier is null ? 0 : earlier.Relapses + 1, now);
        }
    }

    private void Open(Topic topic, Track track, int relapses, DateTimeOffset now)
    {
        string symptom = MessageForms.Cut(track.Alert!.Symptom, AlertLimits.StoredText);
        track.Incident = new Incident(Ledger.LastNumber + 1, topic, track.Alert.Rule, symptom, now - track.Seen, [], Relapses: relapses);
        Ledger = Ledger with { Incidents = Pruned(now).Add(track.Incident), LastNumber = track.Incident.Number };
    }

    /// <summary>Warnings, deadlines and Jobs have room of their own, so they cannot keep other failures out.</summary>
    private bool HasRoom(Topic topic)
    {
        Topic[] open = [.. Ledger.Incidents.Where(one => one.Ended is null).Select(one => one.Topic)
            .Where(one => one.IsWarning == topic.IsWarning && one.HasDeadline == topic.HasDeadline && one.IsOfJob() == topic.IsOfJob())];
        int beside = open.Count(one => one.Namespace == topic.Namespace);
        if (topic.Namespace.Length == 0) return beside < AlertLimits.OpenOutside;
        return beside < AlertLimits.OpenInNamespace && open.Count(one => one.Namespace.Length > 0) < AlertLimits.OpenInNamespaces;
    }

    private ImmutableList<Incident> Pruned(DateTimeOffset now)
    {
        HashSet<long> kept = [.. Ledger.Incidents
            .Where(one => now - one.Ended < (one.Told.IsEmpty ? AlertLimits.Relapse : AlertLimits.GiveUp))
            .OrderBy(one => !one.Told.IsEmpty).TakeLast(AlertLimits.Closed).Select(one => one.Number)];
        return Ledger.Incidents.RemoveAll(one => one.Ended is not null && !kept.Contains(one.Number));
    }

    /// <summary>How one trouble has shown in the reports. Only the time between two reports that agree counts.</summary>
    private sealed class Track
    {
        private TimeSpan? _first;
        private bool _isAbsent;

        /// <summary>How long the reports have shown the node as not ready, without a break.</summary>
        private TimeSpan _outage;

        /// <summary>As it was opened. Null before that.</summary>
        public Incident? Incident { get; set; }

        public Alert? Alert { get; private set; }

        public bool IsPresent { get; private set; }

        public TimeSpan Seen { get; set; }

        public TimeSpan Away { get; private set; }

        public TimeSpan Overdue => Seen - (Alert!.Topic.IsWarning ? AlertLimits.WarningHold : AlertLimits.Hold);

        /// <summary>True if the open incident began with another rule, and the node has now been down long enough for a message.</summary>
        public bool HidesOutage => Incident is { Rule: not NodeOutage } && _outage >= AlertLimits.Hold;

        public TimeSpan Calm => TimeSpan.FromSeconds(
            Math.Min(AlertLimits.LongestCalm.TotalSeconds, AlertLimits.Calm.TotalSeconds * Math.Pow(4, Incident?.Relapses ?? 0)));

        public void Advance(Alert? alert, bool isExamined, TimeSpan step, AlertTime now)
        {
            // A trouble that was never told is forgotten also after cut reports, which bounds the memory.
            bool isAbsent = alert is null && (isExamined || Incident is null);
            if (alert is not null && IsPresent) Seen += step;
            bool staysDown = IsPresent && Alert?.Rule == NodeOutage && alert?.Rule == NodeOutage;
            _outage = staysDown ? _outage + step : TimeSpan.Zero;
            Away = isAbsent && _isAbsent ? Away + step : TimeSpan.Zero;
            _first ??= now.Steady;
            (Alert, IsPresent, _isAbsent) = (alert ?? Alert, alert is not null, isAbsent);
        }

        public void RestartAtOutage(AlertTime now) => (Seen, _first) = (_outage, now.Steady - _outage);

        /// <summary>True for a trouble without an undo that began with the failure of a node that affects its object.</summary>
        public bool IsEffectOf(Track node) => Incident is null && Alert is { Undo: "" }
            && (_first!.Value - node._first!.Value).Duration() <= AlertLimits.Aftermath
            && node.Alert!.Affected.Contains(Alert.Topic with { IsWarning = false });
    }
}
