using Hive.Jepsen.Members;
using Hive.Jepsen.Nemeses;
using Xunit;

namespace Hive.Jepsen.Tests;

public sealed class DamagesTests : IDisposable
{
    private const int Used = 10_000;
    private static readonly string[] Names = ["end", "journal/1.seg", "journal/2.seg", "snapshots/1.snap"];
    private static readonly byte[] Content = [.. Enumerable.Repeat((byte)7, Used), .. new byte[Used]];

    private readonly string _data = Directory.CreateTempSubdirectory("hive-jepsen-damage-").FullName;

    private QueenFiles Files => QueenFiles.Of(_data, "queen-1");

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    public void Each_damage_changes_one_file_and_spares_none()
    {
        foreach (Damage damage in (Damage[])[Damages.Overwrite, Damages.Truncate, Damages.Delete])
        {
            var hit = new SortedSet<string>(StringComparer.Ordinal);
            var random = new Random(1);
            for (int i = 0; i < 50; i++)
            {
                Fill();
                damage(Files, random);
                hit.Add(Assert.Single(Changed()));
            }
            Assert.Equal(Names, hit);
        }
    }

    [Fact]
    public void Last_block_is_the_one_with_the_end_of_the_newest_segment()
    {
        Fill();
        File.WriteAllBytes(Path.Combine(Directory.CreateDirectory(Path.Combine(Files.Folder, "set-aside")).FullName, "3.seg"), Content);
        Damages.LastBlock(Files, new Random(1));
        Assert.Equal(["journal/2.seg"], Changed());
        Assert.Equal(8192, File.ReadAllBytes(Path.Combine(Files.Folder, "journal/2.seg")).AsSpan().CommonPrefixLength(Content));
    }

    [Fact]
    public void Only_a_new_disk_loses_the_founding_mark()
    {
        Fill();
        Damages.EmptyFolder(Files, new Random(1));
        Assert.True(Files.All() is [] && File.Exists(Files.FoundingMark));
        Fill();
        Damages.NewDisk(Files, new Random(1));
        Assert.True(Files.All() is [] && !File.Exists(Files.FoundingMark));
    }

    [Fact]
    public void Old_copy_undoes_all_later_changes()
    {
        Fill();
        Damage back = Damages.OldCopyOf(Files);
        File.WriteAllText(Path.Combine(Files.Folder, "journal/3.seg"), "later");
        File.WriteAllText(Path.Combine(Files.Folder, "end"), "later");
        back(Files, new Random(1));
        Assert.Empty(Changed());
        Assert.Equal(Names.Length, Files.All().Length);
    }

    [Fact]
    public void Snapshot_takes_the_mark_and_the_roster_back_with_the_folder()
    {
        Fill();
        Damage back = Damages.SnapshotOf(Files);
        string[] changed = [Path.Combine(Files.Folder, "end"), Files.FoundingMark, Files.Roster];
        foreach (string file in changed) File.WriteAllText(file, "new");

        back(Files, new Random(1));

        Assert.Empty(Changed());
        Assert.Equal(Content, File.ReadAllBytes(Files.FoundingMark));
        Assert.False(File.Exists(Files.Roster));
    }

    private void Fill()
    {
        foreach (string file in Names.Select(name => Path.Combine(Files.Folder, name)).Append(Files.FoundingMark))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllBytes(file, Content);
        }
    }

    private IEnumerable<string> Changed() => Names.Where(
        name => Path.Combine(Files.Folder, name) is var file && !(File.Exists(file) && File.ReadAllBytes(file).SequenceEqual(Content)));
}
