namespace Hive.Alerts;

/// <summary>One incident in a message.</summary>
public sealed record Notice(Incident Incident, Alert Alert)
{
    public bool IsOver => Incident.Ended is not null;
}

/// <summary>One call of a receiver. A heartbeat has no notices.</summary>
public sealed record Message(Receiver To, IReadOnlyList<Notice> Notices, DateTimeOffset Time)
{
    public const string TestRule = "test";

    public static Message Test(Receiver to, string user, DateTimeOffset now)
    {
        var alert = new Alert(new Topic("", $"receiver/{to.Name}"), TestRule, "this is a test", $"{user} ran `hive alert test`");
        return new Message(to, [new Notice(new Incident(0, alert.Topic, alert.Rule, alert.Symptom, now, []), alert)], now);
    }
}

/// <summary>Decides what each receiver gets next. A receiver has at most one call at a time.</summary>
public sealed class Outbox(IncidentBook book)
{
    private readonly Dictionary<Receiver, Line> _lines = [];

    /// <summary>Returns the messages to send now. The caller passes each of them to <see cref="Finish"/> later.</summary>
    public List<Message> Take(Audience audience, AlertTime now)
    {
        foreach (Receiver gone in _lines.Keys.Except(audience.Receivers).ToArray()) _lines.Remove(gone);
        Absolve(failing => !audience.Receivers.Any(one => one.Name == failing.Name));
        var messages = new List<Message>();
        foreach (Receiver receiver in audience.Receivers)
        {
            if (!_lines.TryGetValue(receiver, out Line? line)) _lines[receiver] = line = new Line();
            if (line.IsBusy || now.Steady < line.NotBefore) continue;
            bool repeats = receiver.Kind is Receiver.Alertmanager or Receiver.Heartbeat && now.Steady >= line.RepeatAt;
            Notice[] notices = Fitting(NoticesFor(receiver, audience, repeats, now.Wall), receiver, line);
            if (notices.Length == 0 && !(repeats && receiver.Kind == Receiver.Heartbeat)) continue;
            if (repeats) line.RepeatAt = now.Steady + AlertLimits.Repeat;
            line.IsBusy = true;
            messages.Add(new Message(receiver, notices, now.Wall));
        }
        return messages;
    }

    /// <param name="problem">Null if the receiver has accepted the message.</param>
    public void Finish(Message message, string? problem, AlertTime now)
    {
        if (!_lines.TryGetValue(message.To, out Line? line)) return;
        string name = message.To.Name;
        line.IsBusy = false;
        line.Failures = problem is null ? 0 : line.Failures + 1;
        if (problem is not null)
        {
            Postpone(message.To, line, problem, now);
            return;
        }
        Absolve(failing => failing.Name == name);
        foreach (Notice notice in message.Notices.Where(one => one.IsOver || !one.Incident.Told.Contains(name)))
        {
            book.Change(notice.Incident.Number,
                one => one with { Told = [.. notice.IsOver ? one.Told.Except([name]) : one.Told.Union([name])] });
        }
    }

    /// <summary>Forgets the failures of a receiver that has accepted a test message, and ends its pause.</summary>
    public void Resume(string name)
    {
        Absolve(failing => failing.Name == name);
        foreach ((Receiver receiver, Line line) in _lines)
        {
            if (receiver.Name == name) (line.Failures, line.NotBefore, line.RepeatAt) = (0, TimeSpan.Zero, TimeSpan.Zero);
        }
    }

    /// <summary>News go first, and the rest of them with the next message. Repetitions take turns for the room that is left.</summary>
    private static Notice[] Fitting(IEnumerable<Notice> due, Receiver receiver, Line line)
    {
        bool IsRepeated(Notice notice) => !notice.IsOver && notice.Incident.Told.Contains(receiver.Name);
        List<Notice> taken = [];
        int bytes = 0;
        long last = line.LastRepeated;
        foreach (Notice notice in due.OrderBy(IsRepeated).ThenBy(one => IsRepeated(one) && one.Incident.Number <= last))
        {
            bytes += notice.Alert.Weight();
            if (bytes > AlertLimits.MessageBytes && taken.Count > 0) break;
            taken.Add(notice);
            if (IsRepeated(notice)) line.LastRepeated = notice.Incident.Number;
        }
        return [.. taken.OrderBy(notice => notice.Incident.Number)];
    }

    private void Postpone(Receiver receiver, Line line, string problem, AlertTime now)
    {
        TimeSpan longest = receiver.Kind == Receiver.Heartbeat ? AlertLimits.Repeat : AlertLimits.LongestPause;
        double pause = Math.Min(longest.TotalSeconds, AlertLimits.FirstPause.TotalSeconds * Math.Pow(2, line.Failures - 1));
        line.NotBefore = line.RepeatAt = now.Steady + TimeSpan.FromSeconds(pause);
        if (line.Failures < AlertLimits.Failures || book.Ledger.Failing.Exists(one => one.Name == receiver.Name)) return;
        var failing = new FailingReceiver(receiver.Name, MessageForms.Cut(problem, AlertLimits.StoredText));
        book.Ledger = book.Ledger with { Failing = book.Ledger.Failing.Add(failing) };
    }

    private void Absolve(Predicate<FailingReceiver> isAbsolved)
    {
        if (book.Ledger.Failing.Exists(isAbsolved)) book.Ledger = book.Ledger with { Failing = book.Ledger.Failing.RemoveAll(isAbsolved) };
    }

    private IEnumerable<Notice> NoticesFor(Receiver receiver, Audience audience, bool repeats, DateTimeOffset now)
    {
        foreach (Incident incident in book.Ledger.Incidents)
        {
            Alert? alert = book.AlertOf(incident);
            bool isDue = incident.Told.Contains(receiver.Name)
                ? incident.Ended is null ? repeats : now - incident.Ended < AlertLimits.GiveUp
                : alert is not null && receiver.Wants(incident.Topic) && !audience.IsSilenced(incident, now, alert);
            if (!isDue) continue;
            alert ??= new Alert(incident.Topic, incident.Rule, incident.Symptom);
            yield return new Notice(incident, receiver.Details ? alert : alert with { Details = [] });
        }
    }

    private sealed class Line
    {
        public bool IsBusy { get; set; }

        public long LastRepeated { get; set; }

        public int Failures { get; set; }

        public TimeSpan NotBefore { get; set; }

        public TimeSpan RepeatAt { get; set; }
    }
}
