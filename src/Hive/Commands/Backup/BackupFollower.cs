using Hive.Backups;
using Hive.Client.Etcd;
using Hive.Diagnoses;
using Hive.Terminal;

namespace Hive.Commands.Backup;

/// <summary>Asks the queens for something through the store, and shows what they do.</summary>
internal sealed class BackupFollower(EtcdClient store, CancellationToken cancellation)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(300), LongestIdle = TimeSpan.FromMinutes(2);

    private string? _told;

    /// <summary>Returns the revision of the write.</summary>
    public async Task<long> PutAsync(byte[] key, byte[] value)
    {
        EtcdAnswer answer = await store.PutAsync(key, value, cancellation);
        return answer.Error is null ? answer.Revision : throw new BackupException($"the queens cannot be told: {answer.Error}");
    }

    /// <summary>Prints the steps of the queens until the condition holds.</summary>
    public async Task<BackupRecords> UntilAsync(Func<BackupRecords, bool> isReached)
    {
        for (long busy = TimeProvider.System.GetTimestamp(); TimeProvider.System.GetElapsedTime(busy) < LongestIdle;)
        {
            BackupRecords? records = await BackupRecords.ReadAsync(store, null, cancellation);
            if (records is not null && isReached(records)) return records;
            if (records?.Step is { } step)
            {
                if (step != _told) Console.WriteLine(_told = step);
                busy = TimeProvider.System.GetTimestamp();
            }
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
        throw new BackupException("no queen has taken up the backup; check with `hive status` that they run, and have this release");
    }

    /// <summary>Waits for the end of the wanted attempt, and prints its result.</summary>
    /// <exception cref="BackupException">The attempt had a problem.</exception>
    public async Task<int> ResultAsync(Func<BackupStatus, bool> isWanted)
    {
        BackupRecords records = await UntilAsync(now => now.Step is null && isWanted(now.Status));
        BackupStatus status = records.Status;
        bool isGood = status.Good == status.Tried, isStored = status.Written == status.Tried;
        foreach (string line in isStored ? status.Account?.Split('\n') ?? [] : []) ConsoleReporter.Instance.Say(line);
        if (status.Deleted is { } deleted) Console.WriteLine($"Deleted old backups: {deleted}");
        if (isGood) Console.WriteLine($"The backup {status.Id} is complete and checked.");
        if (isGood && records.Verification.Passed == status.Id) Console.WriteLine("It has passed its verification.");
        foreach (var (found, advice) in status.Warnings().Concat(records.Gone.Warnings()))
        {
            ConsoleReporter.Instance.Warn($"{found}; {advice}");
        }
        if (records.Known?.Loss is { } loss) ConsoleReporter.Instance.Warn($"{loss}; {RepositoryFacts.LossAdvice}");
        string outcome = isGood ? "old backups were not deleted"
            : isStored ? "the backup is stored, but is not good"
            : "the backup has failed";
        return status.Problem is null ? 0 : throw new BackupException($"{outcome}: {status.Problem}");
    }
}
