using System.Globalization;
using Hive.Client.Etcd;
using Hive.Store;
using Hive.Transfer;

namespace Hive.Backups.Archives;

/// <summary>Copies new log entries of a running cluster to an archive.</summary>
/// <param name="longLogBytes">A new chain starts when the log is longer than this and more than
/// twice as long as its base.</param>
/// <param name="keep">How far back states can be restored. Older chains are deleted. Zero keeps all.</param>
internal sealed class Archiver(
    ArchiveFolder folder, EtcdClient client, long longLogBytes, TimeSpan keep, Action<string> say, IReporter reporter) : IDisposable
{
    /// <summary>
    /// Maximum ratio of log to base. So a restore reads at most three times the size of a base, and
    /// the bases use at most half as much space as the log.
    /// </summary>
    private const long LongLogBases = 2;

    private readonly ArchiveClient _log = new(client);
    private ChainWriter? _writer;
    private ClusterId _cluster;

    /// <summary>The last revision in the archive. Zero before the first copy.</summary>
    public long Reached { get; private set; }

    /// <summary>Copies everything that is committed now, and deletes chains that are too old.</summary>
    /// <exception cref="EtcdStreamException">The cluster did not answer completely. What has
    /// arrived is kept.</exception>
    /// <exception cref="IOException">The folder cannot be written. Data that is already durable
    /// stays valid.</exception>
    public async Task PullAsync(CancellationToken cancellation)
    {
        try
        {
            await ContinueAsync(cancellation);
            if (_writer!.LogBytes > Math.Max(longLogBytes, LongLogBases * new FileInfo(folder.Chains[^1].Base).Length))
            {
                await BeginAsync(cancellation);
            }
            if (keep <= TimeSpan.Zero) return;
            foreach (ArchiveChain dropped in folder.DropBefore(TimeProvider.System.GetUtcNow().UtcDateTime - keep))
            {
                say($"deleted {dropped.Name}, which began with revision {dropped.Start.Revision}");
            }
        }
        catch
        {
            // The chain is opened again next time, which removes remains of the failed write.
            Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _writer?.Dispose();
        _writer = null;
    }

    private async Task ContinueAsync(CancellationToken cancellation)
    {
        if (_writer is null)
        {
            _cluster = new ClusterId(await _log.ClusterAsync(cancellation));
            string problem = "";
            if (folder.Chains is [.., var newest]) _writer = ChainWriter.Open(newest, _cluster, out problem);
            if (problem.Length > 0 && _writer is null) say($"{problem}: this part is kept unchanged");
        }
        if (_writer is null)
        {
            await BeginAsync(cancellation);
            return;
        }
        try
        {
            await AppendAsync(_writer, cancellation);
        }
        catch (EtcdStreamException broken) when (broken.Code is ArchiveClient.Gone or ArchiveClient.Differs)
        {
            say($"after entry {_writer.Last.Index}: {broken.Message}");
            say("revisions between this entry and the next snapshot cannot be restored");
            Dispose();
            await BeginAsync(cancellation);
        }
    }

    private async Task AppendAsync(ChainWriter writer, CancellationToken cancellation)
    {
        await foreach (LogPart part in _log.LogAsync(writer.Last.Index.Value, writer.Last.Term.Value, cancellation))
        {
            writer.Append(part.Records);
            Reached = part.Revision;
        }
    }

    /// <summary>
    /// Starts a new chain with a snapshot as its base. First extends the previous chain up to the
    /// snapshot, so that there is no gap.
    /// </summary>
    private async Task BeginAsync(CancellationToken cancellation)
    {
        string place = folder.Prepare(), file = Path.Combine(place, ArchiveChain.BaseName);
        KeyValueStore state = await SnapshotFile.SaveAsync(client, file, reporter, cancellation);
        if (_writer is not null) await AppendAsync(_writer, cancellation);
        var start = new ChainStart(
            _cluster.Value.ToString("x16", CultureInfo.InvariantCulture), state.Revision.Value, state.AppliedIndex.Value,
            state.AppliedTerm.Value, state.LastStamp.Wall.ToDateTime());
        ArchiveChain chain = folder.Begin(place, start, _cluster);
        _writer?.Dispose();
        _writer = ChainWriter.Open(chain, _cluster, out string problem) ?? throw new IOException(problem);
        Reached = Math.Max(Reached, start.Revision);
        say($"{chain.Name} begins with revision {start.Revision} ({new FileInfo(chain.Base).Length} bytes)");
        await AppendAsync(_writer, cancellation);
    }
}
