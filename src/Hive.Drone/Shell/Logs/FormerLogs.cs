using System.Buffers;
using System.Text;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Usage;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Keeps the end of each container's log when the container is removed, in
/// <c>former-logs/NAMESPACE/UID_CONTAINER_ATTEMPT.log</c>. The first line describes the pod.
/// </summary>
internal sealed class FormerLogs(IContainerRuntime runtime, DroneOptions options, PodViews views)
{
    public static readonly TimeSpan SweepEvery = TimeSpan.FromMinutes(1);

    /// <summary>The removal of a container waits at most this long for its log.</summary>
    private static readonly TimeSpan CopyTimeout = TimeSpan.FromSeconds(10);
    private static readonly Durability NotSynced = Durability.Cache("the log of a running container is not synced either");

    /// <summary>The logs take at most one of this many parts of the free disk space.</summary>
    private const int DiskParts = 10;
    private const int LongestLine = 64 << 10, MostLines = 20_000;

    /// <summary>The first line of a log that was cut. It stands where the gap is, also among the lines of other pods.</summary>
    private const string CutNote = "[hive: earlier lines were not kept. A removed container keeps at most 20,000 lines and 2 MiB]";

    private readonly string _folder = Path.Combine(options.DataDirectory, "former-logs");
    private readonly Lock _changing = new();
    private long _bytesSinceSweep;

    private TimeSpan Longest => TimeSpan.FromSeconds(options.Settings().Get(SettingTable.KeepLogs));

    /// <summary>Copies a log before its container is removed. A failure loses the log, and does not hold up the removal.</summary>
    public async Task KeepAsync(Order.Remove order, CancellationToken cancellation)
    {
        PodView? pod = views.Current.FirstOrDefault(one => one.Uid == order.Pod);
        ObservedContainer? container = pod?.Observed?.Containers.FirstOrDefault(one => one.RuntimeId == order.RuntimeId);
        if (pod?.Desired is not { } desired || container is null || Longest == TimeSpan.Zero) return;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(CopyTimeout);
        try
        {
            var window = new LogWindow(MostLines);
            int pieces = await ReadPresentAsync(desired.Name, container, MostLines + 1, window.Add, limit.Token);
            List<PodLogLine> lines = [.. window.Lines];
            if (lines.Count == 0) return;
            if (pieces > MostLines || window.IsCut) lines.Insert(0, lines[0] with { Text = CutNote });
            Write(PathOf(pod, container), desired.Pod.Metadata, lines);
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested && failure is not InvariantViolation)
        {
            options.Log.Notice($"the log of {desired.Namespace}/{desired.Name} is not kept: {failure.Message}");
        }
    }

    /// <summary>Passes on the lines of all present and former containers of the chosen pods, in no order.</summary>
    /// <param name="since">Older lines may be left out.</param>
    public async Task ReadAsync(
        string space, Func<ObjectMeta, bool> isChosen, DateTimeOffset since, Action<PodLogLine> take, CancellationToken cancellation)
    {
        var present = new HashSet<string>();
        foreach (PodView pod in views.Current.Where(pod => pod.Desired?.Namespace == space && isChosen(pod.Desired.Pod.Metadata)))
        {
            foreach (ObservedContainer container in pod.Observed?.Containers ?? [])
            {
                int count = await ReadPresentAsync(pod.Desired!.Name, container, null, take, cancellation);
                // A container that is being removed has its log in both places.
                if (count > 0) present.Add(PathOf(pod, container));
            }
        }
        foreach (FileInfo file in FilesIn(FolderOf(space), "*.log").Where(file => file.LastWriteTimeUtc.AddSeconds(1) >= since))
        {
            cancellation.ThrowIfCancellationRequested();
            if (AgeOf(file) < Longest && !present.Contains(file.FullName)) ReadFormer(file.FullName, isChosen, take);
        }
    }

    /// <summary>Removes the logs that are too old or too many.</summary>
    public void Sweep()
    {
        lock (_changing)
        {
            _bytesSinceSweep = 0;
            if (!Directory.Exists(_folder)) return;
            string[] folders = Directory.GetDirectories(_folder);
            FormerLog[] logs = [.. folders.SelectMany(folder => FilesIn(folder, "*"),
                (folder, file) => new FormerLog(file.FullName, folder, AgeOf(file), file.Length))];
            long free = (DiskCalls.SpaceAt(_folder)?.AvailableBytes ?? 0) + logs.Sum(log => log.Bytes);
            long room = Math.Min(options.Settings().Get(SettingTable.KeptLogsSize).Value, free / DiskParts);
            foreach (FormerLog log in LogRetention.Surplus(logs, Longest, room)) File.Delete(log.Path);
            foreach (string folder in folders.Where(one => !Directory.EnumerateFileSystemEntries(one).Any())) Directory.Delete(folder);
        }
    }

    /// <summary>Joins the pieces in which a runtime stores a long line. Returns the number of pieces.</summary>
    private async Task<int> ReadPresentAsync(
        string pod, ObservedContainer container, int? tail, Action<PodLogLine> take, CancellationToken cancellation)
    {
        var pieces = new ArrayBufferWriter<byte>();
        DateTimeOffset time = default;
        int count = 0;
        void EndLine()
        {
            string text = Encoding.UTF8.GetString(pieces.WrittenSpan).TrimEnd('\r').ReplaceLineEndings(" ");
            take(new PodLogLine(time, pod, container.Name, text));
            pieces.ResetWrittenCount();
        }

        await foreach (LogLine piece in runtime.ReadLogAsync(container.RuntimeId, follow: false, tail, cancellation))
        {
            count++;
            time = piece.At;
            pieces.Write(piece.Text.Span);
            if (piece.Whole || pieces.WrittenCount >= LongestLine) EndLine();
        }
        if (pieces.WrittenCount > 0) EndLine();
        return count;
    }

    private static void ReadFormer(string path, Func<ObjectMeta, bool> isChosen, Action<PodLogLine> take)
    {
        try
        {
            using var reader = new StreamReader(SystemFile.Open(path));
            Decoded<ObjectMeta> pod = HiveJson.Read<ObjectMeta>(Encoding.UTF8.GetBytes(reader.ReadLine() ?? ""));
            if (!pod.Ok || !isChosen(pod.Value)) return;
            while (reader.ReadLine() is { } text && PodLogLine.Parse(text) is { } line) take(line);
        }
        catch (IOException gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            // A sweep has just removed it.
        }
    }

    private void Write(string path, ObjectMeta pod, List<PodLogLine> lines)
    {
        var origin = new ObjectMeta { Name = pod.Name, Labels = pod.Labels, CreationTimestamp = pod.CreationTimestamp };
        lock (_changing)
        {
            string text = $"{Encoding.UTF8.GetString(HiveJson.Write(origin))}\n{string.Join('\n', lines)}\n";
            PrivateFiles.CreateFolder(Path.GetDirectoryName(path)!);
            WholeFiles.Write(path, text, durability: NotSynced);
            _bytesSinceSweep += Math.Max(text.Length, LogRetention.LeastBytes);
            if (_bytesSinceSweep >= LogWindow.MostCharacters) Sweep();
        }
    }

    private FileInfo[] FilesIn(string folder, string pattern)
    {
        lock (_changing) return Directory.Exists(folder) ? new DirectoryInfo(folder).GetFiles(pattern) : [];
    }

    /// <summary>After the clock was set back, a log from the future ages too.</summary>
    private TimeSpan AgeOf(FileInfo file) => (options.Clock.GetUtcNow() - file.LastWriteTimeUtc).Duration();

    private string FolderOf(string space) =>
        Names.Label(space) is null ? Path.GetFullPath(Path.Combine(_folder, space)) : throw new IOException("the namespace is not valid");

    private string PathOf(PodView pod, ObservedContainer container) =>
        Path.Combine(FolderOf(pod.Desired!.Namespace), Path.GetFileName($"{pod.Uid.Value}_{container.Name}_{container.Attempt}.log"));
}
