using System.CommandLine;
using System.Globalization;
using Hive.Backups.Archives;
using Hive.Client.Etcd;
using Hive.Configuration;
using Hive.Context;
using Hive.Terminal;
using Command = System.CommandLine.Command;

namespace Hive.Commands.Backup;

/// <summary>
/// <c>hive archive --to DIR</c>: stores the log of a running cluster in a folder, so that any
/// revision can be restored.
/// </summary>
internal static class ArchiveCommand
{
    private static readonly Option<string> To = new("--to")
    {
        Description = "Folder of the archive, preferably on the disk of another machine",
        Required = true,
    };
    private static readonly Option<bool> Once = new("--once")
    {
        Description = "Bring the archive up to date and exit, for use with a timer",
    };
    private static readonly Option<string> Every = new("--every")
    {
        Description = "The time between two reads of the log",
        DefaultValueFactory = _ => "1s",
    };
    private static readonly Option<int> BaseAfter = new("--base-after")
    {
        Description = "Save a new snapshot when the log since the last one is larger than this many MiB and twice the last snapshot",
        DefaultValueFactory = _ => 256,
    };
    private static readonly Option<string> Keep = new("--keep")
    {
        Description = "How long to keep, such as 30d. A number means days, and 0 keeps everything",
    };

    public static Command Create()
    {
        var command = new Command("archive",
            "Archive the log of a running cluster in a folder; `hive snapshot restore DIR --to` restores any revision or time of it")
            {
                To,
                Once,
                Every,
                BaseAfter,
                Keep,
            };
        command.SetAction((parsed, cancellation) => CommandContext.RunOnStoreAsync(parsed, async context =>
        {
            TimeSpan every = ReadEvery(parsed), keep = ReadKeep(parsed);
            var folder = new ArchiveFolder(Path.GetFullPath(parsed.GetValue(To) ?? ""));
            using IDisposable held = folder.Lock();
            using EtcdClient client = EtcdClient.Connect(context.Settings);
            using var archiver = new Archiver(folder, client, Mebibytes(parsed.GetValue(BaseAfter)), keep, Say, ConsoleReporter.Instance);
            return parsed.GetValue(Once) ? await OnceAsync(archiver, cancellation) : await FollowAsync(archiver, every, cancellation);
        }));
        return command;
    }

    private static async Task<int> OnceAsync(Archiver archiver, CancellationToken cancellation)
    {
        if (await TryPullAsync(archiver, cancellation) is { } problem)
        {
            await Console.Error.WriteLineAsync($"hive: the archive could not be updated: {problem}");
            return CommandContext.Failed;
        }
        Say($"reaches to revision {archiver.Reached}");
        return 0;
    }

    /// <summary>
    /// Runs until it is stopped. Problems are printed when they begin and when they end. Nothing is
    /// lost as long as the cluster still has the log.
    /// </summary>
    private static async Task<int> FollowAsync(Archiver archiver, TimeSpan every, CancellationToken cancellation)
    {
        string? trouble = null;
        bool told = false;
        try
        {
            while (true)
            {
                string? problem = await TryPullAsync(archiver, cancellation);
                if (problem is null && !told) Say($"reaches to revision {archiver.Reached}, and continues until it is stopped");
                told |= problem is null;
                if (problem is not null && trouble is null) Say($"error: {problem}; trying again");
                if (problem is null && trouble is not null) Say($"working again, reaches to revision {archiver.Reached}");
                trouble = problem;
                await Task.Delay(every, TimeProvider.System, cancellation);
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            Say($"stopped; reaches to revision {archiver.Reached}");
            return 0;
        }
    }

    private static async Task<string?> TryPullAsync(Archiver archiver, CancellationToken cancellation)
    {
        try
        {
            await archiver.PullAsync(cancellation);
            return null;
        }
        catch (Exception failure) when (failure is EtcdStreamException or IOException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }

    private static void Say(string text) => Console.WriteLine($"archive: {text}");

    private static TimeSpan ReadEvery(ParseResult parsed)
    {
        TimeSpan every = DurationText.ReadTimeout(parsed, Every);
        return every.TotalSeconds is >= 0.01 and <= 86_400 ? every : throw new UsageException("--every: use 0.01 to 86400 seconds");
    }

    private static long Mebibytes(int value) =>
        value is >= 1 and <= 1_000_000
            ? (long)value << 20
            : throw new UsageException(string.Create(CultureInfo.InvariantCulture, $"--base-after {value}: use 1 to 1000000 MiB"));

    private static TimeSpan ReadKeep(ParseResult parsed)
    {
        TimeSpan keep = DurationText.Read(parsed.GetValue(Keep) ?? "0", Keep.Name, unit: TimeSpan.FromDays(1));
        return keep.TotalDays <= 36_500 ? keep : throw new UsageException("--keep: use 0 to 36500 days");
    }
}
