using System.Buffers;
using System.Net;
using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Hive.Benchmarks.Consensus;

/// <summary><c>DotNext.Net.Cluster</c> with a dictionary as its state machine: the least that a user of the package has to write.</summary>
internal sealed class DotNextMember(RaftCluster cluster, DotNextMember.Pairs pairs) : IConsensusMember
{
    private const int LogChunkBytes = 1 << 22;

    public bool IsLeader => !cluster.LeadershipToken.IsCancellationRequested;

    /// <param name="flushes">Whether a follower flushes its log before it acknowledges. The package's own log does not.</param>
    public static async Task<IConsensusMember> StartAsync(int number, int[] ports, string folder, bool flushes)
    {
        // Null stands for the package's default: the list of members lies in memory.
        var options = new RaftCluster.TcpConfiguration(new IPEndPoint(IPAddress.Loopback, ports[number]))
        {
            ColdStart = false,
            ConfigurationStorage = null!,
        };
        var initial = ((InMemoryClusterConfigurationStorage<EndPoint>)options.ConfigurationStorage).CreateInitialConfigurationBuilder();
        foreach (int port in ports) initial.Add(new IPEndPoint(IPAddress.Loopback, port));
        initial.Build();
        var pairs = new Pairs(Path.Combine(folder, "snapshots"));
        await pairs.RestoreAsync();
        var logOptions = new WriteAheadLog.Options
        {
            Location = Path.Combine(folder, "log"),
            ChunkSize = LogChunkBytes,
            HashAlgorithm = WriteAheadLog.IntegrityHashAlgorithm.Crc32,
        };
        WriteAheadLog log = flushes ? new FlushingLog(logOptions, pairs) : new WriteAheadLog(logOptions, pairs);
        await log.InitializeAsync();
        var cluster = new RaftCluster(options) { AuditTrail = log };
        await cluster.StartAsync();
        return new DotNextMember(cluster, pairs);
    }

    public async ValueTask<bool> PutAsync(byte[] key, byte[] value)
    {
        try
        {
            await cluster.ReplicateAsync((byte[])[(byte)key.Length, .. key, .. value]);
            return true;
        }
        catch (Exception refused) when (refused is not OutOfMemoryException)
        {
            // The package tells a lost leadership by several exceptions.
            return false;
        }
    }

    public async ValueTask<byte[]?> GetAsync(byte[] key)
    {
        await cluster.ApplyReadBarrierAsync();
        return pairs.Find(key);
    }

    /// <summary>A follower acknowledges entries only after they are on its disk, as Raft requires.</summary>
    private sealed class FlushingLog(WriteAheadLog.Options options, IStateMachine machine)
        : WriteAheadLog(options, machine), IAuditTrail<IRaftLogEntry>
    {
        async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
            ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
        {
            await AppendAsync(entries, startIndex, skipCommitted, token);
            await FlushAsync(token);
        }
    }

    /// <summary>The state machine: keys and values, with a snapshot after 100,000 entries.</summary>
    internal sealed class Pairs(string folder) : SimpleStateMachine(new DirectoryInfo(folder))
    {
        private const int EntriesBetweenSnapshots = 100_000;

        private readonly Dictionary<string, byte[]> _pairs = [];

        public byte[]? Find(byte[] key)
        {
            lock (_pairs) return _pairs.GetValueOrDefault(Convert.ToHexString(key));
        }

        protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
        {
            if (entry.TryGetPayload(out ReadOnlySequence<byte> payload) && !payload.IsEmpty)
            {
                byte[] pair = payload.ToArray();
                int value = 1 + pair[0];
                lock (_pairs) _pairs[Convert.ToHexString(pair.AsSpan(1..value))] = pair[value..];
            }
            return new(entry.Index % EntriesBetweenSnapshots == 0);
        }

        protected override async ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token)
        {
            KeyValuePair<string, byte[]>[] all;
            lock (_pairs) all = [.. _pairs];
            var state = new MemoryStream();
            using var output = new BinaryWriter(state);
            output.Write(all.Length);
            foreach ((string key, byte[] value) in all)
            {
                output.Write(key);
                output.Write(value.Length);
                output.Write(value);
            }
            await writer.Invoke(state.ToArray(), token);
        }

        protected override ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token)
        {
            using var input = new BinaryReader(snapshotFile.OpenRead());
            lock (_pairs)
            {
                _pairs.Clear();
                for (int left = input.ReadInt32(); left > 0; left--)
                {
                    string key = input.ReadString();
                    _pairs[key] = input.ReadBytes(input.ReadInt32());
                }
            }
            return default;
        }
    }
}
