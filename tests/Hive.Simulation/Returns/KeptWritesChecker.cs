using System.Text;
using Hive.Journal;
using Hive.Queen;
using Hive.Queen.Archive;
using Hive.Queen.Storage;
using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Returns;

/// <summary>
/// Hive never deletes a write that a machine has applied. The write is in the machine's state, or in a
/// folder that Hive reports. Only the owner's restore of that machine takes it away. A write that a machine
/// has only copied during a rebuild may go, if another machine still has it.
/// </summary>
internal sealed class KeptWritesChecker
{
    private readonly Dictionary<SimMember, List<(LogIndex Index, byte[] Key)>> _recent = [];
    private readonly Dictionary<SimMember, List<byte[]>> _settled = [];

    /// <summary>The writes that a machine has applied as a full member. It has only copied the others during a rebuild.</summary>
    private readonly Dictionary<SimMember, List<byte[]>> _served = [];

    public void Applied(SimMember member, Entry entry, ReadOnlyMemory<byte> command)
    {
        if (command.IsEmpty || !CommandCodec.TryDecode(command, out Command? decoded)) return;
        if (decoded is MutateCommand { Operation: PutOperation put } && Writers.IsOwnKey(put.Key.Span))
        {
            ListOf(_recent, member).Add((entry.Index, put.Key.ToArray()));
            if (member.Core!.Raft.IsWhole) ListOf(_served, member).Add(put.Key.ToArray());
        }
        if (decoded is not BatchCommand batch) return;
        foreach (ReadOnlyMemory<byte> inner in batch.Commands) Applied(member, entry, inner);
    }

    /// <summary>After a crash, a member may not know that its last entries were committed. The manual names that limit.</summary>
    public void Started(SimMember member)
    {
        RaftNode raft = member.Core!.Raft;
        LogIndex known = raft.Settled.Id.Index;
        List<(LogIndex Index, byte[] Key)> recent = ListOf(_recent, member);
        bool hasMovedFiles = raft.LastIndex == LogIndex.Zero;
        ListOf(_settled, member).AddRange(recent.Where(write => hasMovedFiles || write.Index <= known).Select(write => write.Key));
        recent.Clear();
    }

    /// <summary>The owner has replaced the machine's disk.</summary>
    public void Forget(SimMember member)
    {
        _recent.Remove(member);
        _settled.Remove(member);
        _served.Remove(member);
    }

    public void Check(IEnumerable<SimMember> machines)
    {
        foreach (SimMember machine in machines)
        {
            byte[][] keys = [.. ListOf(_settled, machine), .. ListOf(_recent, machine).Select(write => write.Key)];
            if (keys.Length == 0) continue;
            StoreSnapshot[] copies = [.. CopiesOn(machine).OfType<StoreSnapshot>()];
            bool IsCopyOfKeptWrite(byte[] key) =>
                !ListOf(_served, machine).Any(served => served.AsSpan().SequenceEqual(key))
                && machines.SelectMany(CopiesOn).Any(copy => copy?.Get(key) is not null);

            byte[]? lost = keys.FirstOrDefault(key => copies.All(copy => copy.Get(key) is null) && !IsCopyOfKeptWrite(key));
            Violation.Unless(lost is null, "applied-write-is-kept", () => $"member {machine.Id} has lost {Encoding.UTF8.GetString(lost!)}");
        }
    }

    private static IEnumerable<StoreSnapshot?> CopiesOn(SimMember machine)
    {
        yield return Read(machine, prefix: "");
        foreach (string note in machine.Disk.List(DivergedFiles.Directory).Where(name => name.EndsWith(".txt", StringComparison.Ordinal)))
        {
            yield return Read(machine, $"{DivergedFiles.Directory}/{Path.GetFileNameWithoutExtension(note)}/");
        }
    }

    /// <summary>Reads a folder as <c>hive recover</c> does. Returns null if it has no state.</summary>
    private static StoreSnapshot? Read(SimMember machine, string prefix)
    {
        var disk = new SimDisk(new SimRandom(0));
        foreach (string name in machine.Disk.Folder.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)))
        {
            disk.Put(name[prefix.Length..], machine.Disk[name]);
        }
        try
        {
            QueenOptions options = machine.Options with { Disk = disk, Mark = null, Faults = FaultPoint.None };
            using QueenStorage storage = QueenStorage.OpenRemains(options);
            foreach (JournalEntry entry in storage.Journal.ReadAll().Where(entry => entry.Index > storage.Store.AppliedIndex))
            {
                storage.Store.Apply(entry.Index, entry.Term, entry.Stamp, AppliedEntry.CommandOf((EntryKind)entry.Kind, entry.Data, out _));
            }
            return storage.Store.Snapshot();
        }
        catch (QueenStartException)
        {
            return null;
        }
    }

    private static List<T> ListOf<T>(Dictionary<SimMember, List<T>> lists, SimMember member)
    {
        if (!lists.TryGetValue(member, out List<T>? list)) lists[member] = list = [];
        return list;
    }
}
