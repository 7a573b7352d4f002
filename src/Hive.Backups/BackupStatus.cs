using System.Text;
using System.Text.Json;
using Hive.Objects;
using Hive.Operations;

namespace Hive.Backups;

/// <summary>The record in the store that says how the backups to one repository have gone.</summary>
/// <param name="Repository">Its address.</param>
/// <param name="Credentials">The revision of the Secret at the last attempt.</param>
/// <param name="Request">The revision of the last request that an attempt has taken up.</param>
/// <param name="Tried">When the last attempt began.</param>
/// <param name="Written">When the last backup began that was stored, complete or not.</param>
/// <param name="Good">When the last backup began that was complete and checked.</param>
/// <param name="Id">The id of the backup at <paramref name="Good"/>.</param>
/// <param name="Problem">What has gone wrong in the last attempt.</param>
/// <param name="Earlier">While an attempt runs: the problem of the one before it.</param>
/// <param name="Opened">When the last attempt began that could open the repository.</param>
/// <param name="CheckedPart">The part of the data that has last passed its check, from 1 on.</param>
/// <param name="Warning">What is wrong with restic or the password, but lets backups go on.</param>
/// <param name="Emptied">The volumes that have become empty, each with its last backup that has data.</param>
/// <param name="Account">The first lines of the account of the backup at <paramref name="Written"/>.</param>
/// <param name="LeftOut">How many claims that backup has left out.</param>
/// <param name="Deleted">The backups that the last attempt has deleted, each with its time.</param>
internal sealed record BackupStatus(
    string Repository, long Credentials = 0, long Request = 0, BackupTime? Tried = null, BackupTime? Written = null,
    BackupTime? Good = null, string? Id = null, string? Problem = null, string? Earlier = null, BackupTime? Opened = null,
    int CheckedPart = 0, string? Warning = null, string? Emptied = null, string? Account = null, int LeftOut = 0,
    string? Deleted = null)
{
    public const string Prefix = "/hive/backup/";

    /// <summary>The problem of an attempt that has not ended by itself.</summary>
    public const string Interrupted = "it was interrupted, because its queen stopped, or the repository or its Secret was changed";

    public const string Cancelled = "it was cancelled with `hive backup cancel`", CancelPrefix = Prefix + "cancel/";

    private const int ToldProblems = 5, ToldClaims = 100;

    public static readonly byte[] Key = Encoding.UTF8.GetBytes(Prefix + "status");

    /// <summary>Any write of this key asks for a backup now.</summary>
    public static readonly byte[] RequestKey = Encoding.UTF8.GetBytes(Prefix + "request");

    /// <summary>Exists, with a lease, while a queen makes a backup. The value says what it does.</summary>
    public static readonly byte[] RunningKey = Encoding.UTF8.GetBytes(Prefix + "running");

    /// <summary>A write of this key ends the turn of a namespace in the running attempt. With no namespace, it ends the attempt.</summary>
    public static byte[] CancelKey(string space) => Encoding.UTF8.GetBytes(CancelPrefix + space);

    /// <summary>Joins the first few, so that the record stays small.</summary>
    public static string Summary(IReadOnlyList<string> problems) => string.Join("; ", problems.Take(ToldProblems))
        + (problems.Count > ToldProblems ? $"; and {problems.Count - ToldProblems} more" : "");

    /// <summary>The status for the repository of the settings. The backups in another one do not count.</summary>
    public static BackupStatus For(string repository, BackupStatus? stored) =>
        stored?.Repository == repository ? stored : new BackupStatus(repository, Request: stored?.Request ?? 0);

    /// <summary>An incomplete backup is not repeated early, because a node that is away for a day would push out all older ones.</summary>
    public bool IsDue(long credentials, long request, TimeSpan interval, BackupTime now, DailyTime? at = null)
    {
        if (request > Request) return true;

        // A restored cluster waits a whole interval, because the restore may still read backups that the next one deletes.
        bool isRestored = Written is not null && Tried is null;
        DailyTime timeOfDay = isRestored ? DailyTime.None : at ?? DailyTime.None;
        if (Written is not null && !BackupSchedule.IsDue(Written, now, interval, timeOfDay)) return false;
        return credentials != Credentials
            || Tried?.IsWithin(interval < BackupLimits.RetryAfter ? interval : BackupLimits.RetryAfter, now) != true;
    }

    /// <summary>The status during an attempt. Its problem stays if the queen dies.</summary>
    public BackupStatus Begin(long credentials, long request, BackupTime now) => this with
    {
        Credentials = credentials,
        Request = Math.Max(request, Request),
        Tried = now,
        Problem = Interrupted,
        Earlier = Problem,
        Deleted = null,
    };

    /// <summary>Whether the last attempt could open the repository. Queens of earlier releases note only what they have stored.</summary>
    public bool HasOpened() => Opened == Tried || Written == Tried;

    /// <summary>The status once the running attempt has stored its backup.</summary>
    public BackupStatus Stored(string id, ClaimAccount account)
    {
        string lines = string.Join('\n', account.Lines().Take(1 + ToldClaims))
            + (account.Entries.Count > ToldClaims ? $"\n  {ShellCommand.Cite($"hive backup list {id}")} shows the others" : "");
        return this with { Written = Tried, Account = lines.Length > 0 ? lines : null, LeftOut = account.LeftOut.Count() };
    }

    /// <summary>Adds lines to the account.</summary>
    public BackupStatus WithRemarks(IReadOnlyList<string> remarks) => remarks.Count == 0 ? this : this with
    {
        Account = string.Join('\n', remarks.Take(ToldClaims).Select(TerminalText.Line).Prepend(Account)).TrimStart(),
    };

    public BackupStatus WithDeleted(IReadOnlyList<BackupFacts> backups)
    {
        string named = string.Join(", ", backups.Take(ToldClaims).Select(backup => $"{backup.Id} of {BackupTime.Text(backup.Time)}"));
        string rest = backups.Count > ToldClaims ? $", and {backups.Count - ToldClaims} more" : "";
        return this with { Deleted = backups.Count == 0 ? null : named + rest };
    }

    /// <summary>What deserves a look although the backups are good.</summary>
    public IEnumerable<(string Found, string Advice)> Warnings()
    {
        if (Warning is not null) yield return (TerminalText.Escape(Warning), "replace it, as docs/backups.md describes");
        if (Emptied is null) yield break;
        yield return ($"a volume has become empty, or nearly so: {TerminalText.Escape(Emptied)}",
            "check that its disk is mounted. That backup stays until the volume has data again, or `restic forget ID` deletes it");
    }

    public int NextPart() => (CheckedPart % BackupLimits.CheckParts) + 1;

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, BackupJson.Default.BackupStatus);
}
