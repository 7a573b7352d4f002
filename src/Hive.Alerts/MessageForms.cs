using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Alerts;

/// <summary>The request that carries a message. Without a body it is a GET, and otherwise a POST.</summary>
public sealed record HttpCall(Uri Url, string? Body = null, string MediaType = "application/json");

/// <summary>Writes a message in the form that its receiver reads.</summary>
public sealed class MessageForms(Message message, string cluster)
{
    /// <summary>ntfy turns more than 4,096 bytes into an attachment. Discord's hook for Slack's form takes 2,000 characters.</summary>
    private const int NtfyBytes = 4000, SlackBytes = 2000, TitleBytes = 200;

    /// <summary>The number of affected objects that a text names.</summary>
    internal const int Named = 5;

    private const string AlertsPath = "/api/v2/alerts";

    /// <summary>The gravest comes first.</summary>
    private readonly Notice[] _notices =
        [.. message.Notices.Where(one => !IsSuperseded(one, message))
            .OrderBy(one => (one.IsOver, one.Alert.Topic.IsWarning, one.Alert.Topic.Namespace.Length > 0))
            .ThenBy(one => one.Alert.Topic.IsOfJob())];

    public string Title =>
        Cut($"[{cluster}] {Headline(_notices[0])}", TitleBytes) + (_notices.Length > 1 ? $" (and {_notices.Length - 1} more)" : "");

    public string Text => string.Join("\n\n", _notices.Select(TextOf));

    /// <summary>The URL has no user and no password.</summary>
    public HttpCall ToHttp()
    {
        var url = new UriBuilder(message.To.Url) { UserName = "", Password = "" };
        switch (message.To.Kind)
        {
            case Receiver.Heartbeat:
                return new(url.Uri);
            case Receiver.Ntfy:
                string look = _notices[0].IsOver ? "tags=white_check_mark"
                    : _notices[0].Alert.Topic.IsWarning ? "tags=warning" : "tags=rotating_light&priority=4";
                url.Query = $"{url.Query}&title={Uri.EscapeDataString(Title)}&{look}".TrimStart('&');
                return new(url.Uri, Cut(TextWithin(NtfyBytes), NtfyBytes), "text/plain");
            case Receiver.Slack:
                return new(url.Uri, new JsonObject { ["text"] = ForSlack($"[{cluster}] {TextWithin(SlackBytes * 3 / 4)}") }.ToJsonString());
            case Receiver.Alertmanager:
                if (!url.Path.EndsWith(AlertsPath, StringComparison.Ordinal)) url.Path = url.Path.TrimEnd('/') + AlertsPath;
                // An end must come before a relapse, which has the same labels.
                return new(url.Uri, new JsonArray([.. message.Notices.Select(ForAlertmanager)]).ToJsonString());
            default:
                var alerts = new JsonArray([.. message.Notices.Select(ForWebhook)]);
                var body = new JsonObject { ["cluster"] = cluster, ["title"] = Title, ["text"] = Text, ["alerts"] = alerts };
                return new(url.Uri, body.ToJsonString());
        }
    }

    /// <summary>True for an end whose object has a new incident in the same message. A text must not call that object resolved.</summary>
    private static bool IsSuperseded(Notice notice, Message message) =>
        notice.IsOver && message.Notices.Any(other => !other.IsOver && other.Incident.Topic == notice.Incident.Topic);

    /// <summary>If the notices do not fit, their number and their headlines come first, so that a cut loses the least.</summary>
    private string TextWithin(int bytes) => _notices.Length == 1 || Encoding.UTF8.GetByteCount(Text) <= bytes
        ? Text
        : $"{_notices.Length} alerts; `hive why` has all open ones\n{string.Join('\n', _notices.Select(Headline))}\n\n{Text}";

    /// <summary>Shortens a text to a size in UTF-8, between two characters.</summary>
    internal static string Cut(string text, int bytes)
    {
        if (Encoding.UTF8.GetByteCount(text) <= bytes) return text;
        System.Text.Unicode.Utf8.FromUtf16(text, new byte[bytes - "...".Length], out int read, out _);
        return text[..read] + "...";
    }

    /// <summary>In a block of code, a name is no markup and mentions nobody.</summary>
    private static string ForSlack(string text)
    {
        const string Fence = "```";
        var escaped = new StringBuilder(text).Replace("&", "&amp;").Replace("<", "&lt;").Replace(">", "&gt;").Replace(Fence, "'''");
        return $"{Fence}\n{Cut(escaped.ToString(), SlackBytes - (2 * (Fence.Length + 1)))}\n{Fence}";
    }

    private static string SeverityOf(Incident incident) => incident.Topic.IsWarning ? "warning" : "failure";

    private static string Headline(Notice notice) => TerminalText.Line(notice.Incident.Ended - notice.Incident.Began is { } length
        ? $"Resolved: {notice.Alert.Topic}, after {HumanTime.Short(Math.Max(0, (long)length.TotalSeconds))}"
        : $"{(notice.Alert.Topic.IsWarning ? "Warning: " : "")}{notice.Alert.Topic}: {notice.Alert.Symptom}");

    private static string TextOf(Notice notice)
    {
        Alert alert = notice.Alert;
        string doubt = alert.Rule == "route-fails" ? "its calls work again, or nobody calls it any more" : "";
        (string Label, string Text)[] lines = notice.IsOver ? [("was", alert.Symptom), ("now", doubt)] :
        [
            ("cause", alert.Cause), ("affects", string.Join(", ", Affected(alert))), ("change", alert.Change), ("undo", alert.Undo),
            ("remedy", alert.Remedy), .. alert.Details.Select(detail => ("detail", detail)),
        ];
        return string.Join('\n', lines.Where(line => line.Text.Length > 0)
            .Select(line => TerminalText.Line($"{line.Label}: {line.Text}")).Prepend(Headline(notice)));
    }

    private static IEnumerable<string> Affected(Alert alert)
    {
        if (alert.Pods > 0) yield return alert.Pods == 1 ? "1 pod" : $"{alert.Pods} pods";
        foreach (Topic topic in alert.Affected.Take(Named)) yield return topic.ToString();
        if (alert.Affected.Count > Named) yield return $"and {alert.Affected.Count - Named} more";
    }

    private static JsonObject ForWebhook(Notice notice) => new()
    {
        ["id"] = $"{notice.Incident.Began.ToUnixTimeSeconds()}-{notice.Incident.Number}",
        ["status"] = notice.IsOver ? "resolved" : "firing",
        ["severity"] = SeverityOf(notice.Incident),
        ["rule"] = notice.Alert.Rule,
        ["namespace"] = notice.Alert.Topic.Namespace,
        ["object"] = notice.Alert.Topic.Name,
        ["startsAt"] = notice.Incident.Began,
        ["endsAt"] = notice.Incident.Ended,
        ["symptom"] = notice.Alert.Symptom,
        ["cause"] = notice.Alert.Cause,
        ["change"] = notice.Alert.Change,
        ["undo"] = notice.Alert.Undo,
        ["remedy"] = notice.Alert.Remedy,
        ["details"] = new JsonArray([.. notice.Alert.Details.Select(detail => JsonValue.Create(detail))]),
    };

    /// <summary>The labels are an alert's identity, so they come from the incident's begin.</summary>
    private JsonObject ForAlertmanager(Notice notice)
    {
        Incident incident = notice.Incident;
        // Without a late end, Alertmanager would report a recovery five minutes after the whole cluster has died.
        TimeSpan life = incident.Rule == Message.TestRule ? 5 * AlertLimits.Repeat : AlertLimits.GiveUp;
        DateTimeOffset end = incident.Ended ?? message.Time + life;
        var labels = new JsonObject
        {
            ["alertname"] = incident.Rule,
            ["cluster"] = cluster,
            ["object"] = incident.Topic.Name,
            ["severity"] = incident.Topic.IsWarning ? "warning" : "critical",
        };
        if (incident.Topic.Namespace.Length > 0) labels["namespace"] = incident.Topic.Namespace;
        return new JsonObject
        {
            ["labels"] = labels,
            ["annotations"] = new JsonObject { ["summary"] = Headline(notice), ["description"] = TextOf(notice) },
            // Alertmanager refuses a start after the end, which a corrected clock could cause.
            ["startsAt"] = incident.Began < end ? incident.Began : end,
            ["endsAt"] = end,
        };
    }
}
