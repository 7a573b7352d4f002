using System.Buffers;
using System.Net.Sockets;
using Hive.Platform;
using Hive.Primitives;
using Hive.Queen.Peers;
using Hive.Raft;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>Sends a snapshot with many chunks to a member that is behind the log.</summary>
public class SnapshotTransferTests
{
    private const int ValueBytes = 16 * 1024;

    [Fact]
    public async Task Interrupted_snapshot_transfer_starts_from_the_beginning()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, new QueenLimits
        {
            SnapshotEntries = 60,
            TrailingEntries = 10,
        }, cacheBytes: 2_000);
        int leader = await cluster.LeaderAsync();
        int absent = (leader + 1) % 3;
        await cluster.KillAsync(absent);
        string value = new('v', ValueBytes);
        ApplyResult missed = await cluster.MustPutAsync(leader, "missed", "v");
        for (int i = 0; i < 150; i++) await cluster.MustPutAsync(leader, $"k{i}", $"{value}{i}");
        await cluster.UntilCompactedAsync(missed);
        var chunks = new ChunkCount { RefusedAt = 3 };
        cluster.DiskOf = at => new CountingDisk(new LinuxDisk(cluster.DirectoryOf(at)), chunks);
        await cluster.StartMemberAsync(absent);
        await cluster.Eventually(() => cluster.Lines.Any(l => l.Contains("installed the leader's snapshot")), "an installed snapshot");
        Assert.Contains(cluster.Lines, l => l.Contains("no space on the disk for the leader's snapshot"));
        Assert.True(chunks.Written > chunks.RefusedAt + 4, $"{chunks.Written} chunks: it came in one piece");
        Assert.Equal($"{value}149", await cluster.ReadAsync(absent, "k149"));
        await ClusterTests.SameStateEverywhere(cluster);
    }

    [Fact]
    public async Task Snapshot_that_consensus_has_refused_is_not_loaded_by_the_next_start()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3);
        await cluster.UntilAnnouncedAsync();
        await cluster.MustPutAsync(0, "key", "applied");
        for (int at = 1; at < 3; at++) await cluster.KillAsync(at);
        int CountFiles() => Directory.GetFiles(Path.Combine(cluster.DirectoryOf(0), "snapshots")).Length;
        int filesBefore = CountFiles();

        // Term zero is over, so consensus refuses this snapshot of an empty store.
        var metadata = new SnapshotMetadata(new LogIndex(1000), new Term(1), default, Raft.Membership.Of(1, 2, 3));
        await SendEmptySnapshotAsync(cluster, new InstallSnapshot(LocalCluster.IdOf(1), LocalCluster.IdOf(0), Term.Zero, metadata));
        Assert.Equal(filesBefore + 1, CountFiles());
        await cluster.KillAsync(0);

        var options = new QueenOptions { Disk = cluster.DiskOf(0), Cluster = new ClusterId(0xBEE), Self = LocalCluster.IdOf(0) };
        QueenRecovery.KeepOnly(options, new WallTime(DateTime.UtcNow.Ticks));
        await cluster.StartMemberAsync(0);
        Assert.Equal("applied", await cluster.ReadAsync(0, "key"));
    }

    /// <summary>Returns when the first member has read all frames and closed the connection.</summary>
    private static async Task SendEmptySnapshotAsync(LocalCluster cluster, InstallSnapshot install)
    {
        ArrayBufferWriter<byte> head = new(), frames = new();
        RaftCodec.Write(install, head);
        var hello = new PeerHello(new ClusterId(0xBEE), install.From, install.To, PeerLane.Bulk, "");
        PeerFrame.Write(frames, PeerFrameKind.Hello, hello.Encode());
        PeerFrame.Write(frames, PeerFrameKind.SnapshotBegin, head.WrittenSpan);
        foreach (ReadOnlyMemory<byte> chunk in EmptyStoreAt(install.Snapshot).Export())
        {
            PeerFrame.Write(frames, PeerFrameKind.SnapshotChunk, chunk.Span);
        }
        PeerFrame.Write(frames, PeerFrameKind.SnapshotEnd, []);

        using var client = new TcpClient();
        await client.ConnectAsync(cluster.EndPointOf(0));
        NetworkStream stream = client.GetStream();
        await stream.WriteAsync(frames.WrittenMemory);
        client.Client.Shutdown(SocketShutdown.Send);
        await stream.CopyToAsync(Stream.Null).WaitAsync(Poll.Limit);
    }

    private static StoreSnapshot EmptyStoreAt(SnapshotMetadata end)
    {
        var store = new KeyValueStore();
        for (LogIndex index = new(1); index <= end.Index; index = index.Next) store.Apply(index, end.Term, end.Stamp, default);
        return store.Snapshot();
    }

    private sealed class ChunkCount
    {
        private int _written;

        public required int RefusedAt { get; init; }
        public int Written => Volatile.Read(ref _written);

        /// <summary>Whether there is space for another chunk.</summary>
        public bool Takes() => Interlocked.Increment(ref _written) != RefusedAt;
    }

    /// <summary>Counts the writes to snapshot files, and is full once.</summary>
    private sealed class CountingDisk(IDisk disk, ChunkCount chunks) : IDisk
    {
        public DiskStatus CreateDirectory(string path) => disk.CreateDirectory(path);
        public IReadOnlyList<string> List(string directory) => disk.List(directory);
        public IDiskFile? Open(string path, bool writable) => disk.Open(path, writable);
        public void Rename(string from, string to) => disk.Rename(from, to);
        public void Delete(string path) => disk.Delete(path);
        public void SyncDirectory(string path) => disk.SyncDirectory(path);
        public long FreeBytes() => disk.FreeBytes();

        public DiskStatus Create(string path, long preallocateBytes, out IDiskFile? file)
        {
            DiskStatus status = disk.Create(path, preallocateBytes, out file);
            if (file is not null && path.StartsWith("snapshots/", StringComparison.Ordinal)) file = new CountingFile(file, chunks);
            return status;
        }
    }

    private sealed class CountingFile(IDiskFile file, ChunkCount chunks) : IDiskFile
    {
        public long Length => file.Length;
        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);
        public DiskStatus Write(long offset, ReadOnlySpan<byte> bytes) => chunks.Takes() ? file.Write(offset, bytes) : DiskStatus.NoSpace;
        public void SyncData() => file.SyncData();
        public void Dispose() => file.Dispose();
    }
}
