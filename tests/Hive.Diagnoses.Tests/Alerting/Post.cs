using System.Text.Json;
using Hive.Alerts;

namespace Hive.Diagnoses.Tests.Alerting;

/// <summary>A leader's alerts with a clock, a store, and receivers that keep their messages.</summary>
internal sealed class Post
{
    public const int Step = 2;

    private IncidentBook _book = new(Ledger.Empty);
    private Outbox _outbox;

    public Post() => _outbox = new Outbox(_book);

    public List<Receiver> Receivers { get; } = [new Receiver(Receiver.Webhook, "http://a.test").Named("a")];

    public List<Silence> Silences { get; } = [];

    /// <summary>The names of the receivers that refuse all calls.</summary>
    public HashSet<string> Down { get; } = [];

    public List<Message> Accepted { get; } = [];

    public int Refused { get; private set; }

    public int Writes { get; private set; }

    public int Seconds { get; set; }

    public Ledger Stored { get; private set; } = Ledger.Empty;

    public AlertTime Now => new(DateTimeOffset.UnixEpoch.AddSeconds(Seconds), TimeSpan.FromSeconds(Seconds));

    /// <summary>Each message, with + for a begin and - for an end.</summary>
    public string[] Story =>
        [.. Accepted.Select(message => string.Join(' ', message.Notices.Select(one => (one.IsOver ? "-" : "+") + one.Alert.Topic.Name)))];

    public void Pass(int seconds, params Diagnosis[] found) => Pass(seconds, ReportOf(found));

    public static Report ReportOf(Diagnosis[] found, params string[] unexamined) =>
        new(found, found.Length > 0 ? Health.Troubled : Health.Healthy, "", []) { Unexamined = unexamined.ToHashSet() };

    /// <summary>As in a queen, an acknowledgement is stored in the next step.</summary>
    public void Pass(int seconds, Report report)
    {
        var audience = new Audience(Receivers, Silences);
        for (int end = Seconds + seconds; Seconds < end; Seconds += Step)
        {
            _book.See(report, audience, Now);
            if (_book.Ledger != Stored) (Stored, Writes) = (_book.Ledger, Writes + 1);
            foreach (Message message in _outbox.Take(audience, Now))
            {
                bool isRefused = Down.Contains(message.To.Name);
                if (isRefused) Refused++;
                else Accepted.Add(message);
                _outbox.Finish(message, isRefused ? "it answers 500" : null, Now);
            }
        }
    }

    public void Resume(string receiver) => _outbox.Resume(receiver);

    public void ChangeLeader()
    {
        Stored = AlertJson.Read(JsonSerializer.SerializeToUtf8Bytes(Stored, AlertJson.Default.Ledger), AlertJson.Default.Ledger)!;
        _book = new IncidentBook(Stored);
        _outbox = new Outbox(_book);
    }

    public static Diagnosis Trouble(string name, string rule = "crash", string kind = "Deployment", string space = "shop") =>
        new($"{rule}:{name}", rule, new("", "v1", $"{kind.ToLowerInvariant()}s", kind, space, name), "is down", "it ends", "Mend it.");

    public static Diagnosis LostNode(string name, params Diagnosis[] effects) =>
        Trouble(name, "node-not-ready", "Node", "") with { Affected = [.. effects.Select(one => one.Subject)] };
}
