namespace Hive.Alerts;

/// <summary>The times and sizes of alerts.</summary>
public static class AlertLimits
{
    public const int Receivers = 16, Silences = 100;

    /// <summary>Maximum number of open incidents: of one namespace, of all namespaces, and outside namespaces.</summary>
    public const int OpenInNamespace = 20, OpenInNamespaces = 200, OpenOutside = 100;

    /// <summary>Maximum number of closed incidents that the ledger keeps.</summary>
    public const int Closed = 200;

    /// <summary>Maximum length of a text in the ledger.</summary>
    public const int StoredText = 200;

    /// <summary>Maximum size of an alert's cause and of its other texts, and the number of its details.</summary>
    public const int CauseBytes = 4000, FieldBytes = 1000, Details = 20;

    /// <summary>
    /// Maximum size of the texts of one message, and what each notice adds to them. A webhook gets each text
    /// twice, and JSON takes up to six bytes for one, so that a request stays below 1 MiB.
    /// </summary>
    public const int MessageBytes = 64 * 1024, NoticeFrame = 64;

    /// <summary>Failed calls in a row after which a receiver is a trouble itself.</summary>
    public const int Failures = 3;

    public static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(3);

    /// <summary>The most that the time between two reports counts.</summary>
    public static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(10);

    /// <summary>How long a failure or a warning must be seen until it is told.</summary>
    public static readonly TimeSpan Hold = TimeSpan.FromSeconds(20), WarningHold = TimeSpan.FromMinutes(2);

    /// <summary>How long an incident waits for others, so that they share a message.</summary>
    public static readonly TimeSpan Gather = TimeSpan.FromSeconds(12);

    /// <summary>How long a trouble must stay away until it is over. Each relapse multiplies this by four.</summary>
    public static readonly TimeSpan Calm = TimeSpan.FromSeconds(20), LongestCalm = TimeSpan.FromMinutes(30);

    /// <summary>A trouble that returns within this time is a relapse.</summary>
    public static readonly TimeSpan Relapse = TimeSpan.FromHours(1);

    /// <summary>A trouble that begins within this time of a node's failure can be its effect.</summary>
    public static readonly TimeSpan Aftermath = TimeSpan.FromMinutes(2);

    /// <summary>The pause after a failed call doubles from the first value to the second.</summary>
    public static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(5), LongestPause = TimeSpan.FromMinutes(10);

    /// <summary>The end of an incident is not told later than this.</summary>
    public static readonly TimeSpan GiveUp = TimeSpan.FromDays(1);

    /// <summary>The time between two heartbeats, and between two repetitions for Alertmanager.</summary>
    public static readonly TimeSpan Repeat = TimeSpan.FromMinutes(1);

    public static readonly TimeSpan LongestSilence = TimeSpan.FromDays(90);
}
