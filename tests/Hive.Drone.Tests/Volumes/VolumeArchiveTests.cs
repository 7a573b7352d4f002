using System.Formats.Tar;
using System.IO.Pipelines;
using Hive.Drone.Tests.Images;
using Hive.Drone.Tests.Support;
using Hive.Images;
using Hive.Images.Volumes;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

public sealed class VolumeArchiveTests : IDisposable
{
    /// <summary>The attributes are a program's capability, and an access control list that new files would inherit.</summary>
    private const string Tree = """
        long=$(printf 'ü%.0s' $(seq 90)); mkdir -p "sub/$long" empty; echo text > "sub/$long/$long"; echo data > file
        ln file hard; ln -s /etc/passwd outside; ln -s "sub/$long/$long" far; mkfifo pipe; mknod null c 1 3; : > .wh.file
        chown 3000000:70 file; chmod 4750 file; chown -h 5:6 outside; chown 999:999 .; chmod 700 .; touch -d '1960-01-01' pipe
        setfattr -n security.capability -v 0x0100000200a00000000000000000000000000000 file
        setfattr -n system.posix_acl_default -v 0x0200000001000700ffffffff04000500ffffffff20000000ffffffff sub
        setfattr -n 'trusted.a=b%3D%c' -v value empty
        """;

    private const string Listing = "find . -printf '%p %y %m %U %G %n %l %T@\\n' | sort; stat -c '%t %T' null; cat file far; "
        + "find . | sort | xargs getfattr -h -d -m 'system|capability' -e hex";

    /// <summary>The ids 54321 and 0, as an access control list stores them.</summary>
    private const string UserWithoutName = "31d40000", UserRoot = "00000000";

    private readonly MountFolder _disk = new();

    public void Dispose() => _disk.Dispose();

    [Fact]
    public void Copy_keeps_owners_modes_times_links_and_attributes()
    {
        Shell("original", Tree);

        VolumeArchive.Unpack(new MemoryStream(Pack("original")), _disk.Folder("copy"));

        Assert.Equal(Shell("original", Listing), Shell("copy", Listing));
        Assert.Equal(Digest("original"), Digest("copy"));
    }

    [Fact]
    public void Names_that_are_not_UTF8_are_copied_counted_and_deleted()
    {
        const string Bytes = "{ find . -printf '%p %y %m %n %l\\n' | sort; getfattr -R -h -d -m trusted . | sort; } | od -c";
        Shell("original", """
            name=$(printf 'Gr\374\337e'); long=$(printf '\355\262\200%.0s' $(seq 80)); mkdir $name; cd $name
            echo text > $long; ln $long $name.txt; ln -s $long link; setfattr -n trusted.$name -v 1 $long
            """);
        File.WriteAllBytes(_disk["ours.tar"], Pack("original"));

        VolumeArchive.Unpack(new MemoryStream(Pack("original")), _disk.Folder("copy"));

        Assert.Equal(Shell("original", Bytes), Shell("copy", Bytes));
        Assert.Equal("", Shell("original", "tar --compare -f ../ours.tar"));
        Assert.Equal(4, Platform.DiskCalls.UseOf(_disk["copy"]).Inodes);
        Platform.FileTree.Delete(_disk["copy"]);
        Platform.FileTree.Delete(_disk["original"]);
        Assert.False(Path.Exists(_disk["copy"]));
    }

    [Fact]
    public void Archives_are_exchanged_with_GNU_tar()
    {
        const string Tar = "tar --xattrs --xattrs-include='*' --numeric-owner --warning=no-timestamp";
        Shell("original", $"{Tree}\n{Tar} -cf ../theirs.tar .");
        File.WriteAllBytes(_disk["ours.tar"], Pack("original"));

        using (FileStream theirs = File.OpenRead(_disk["theirs.tar"])) VolumeArchive.Unpack(theirs, _disk.Folder("loaded"));

        Assert.Equal(Digest("original"), Digest("loaded"));
        Assert.Equal("", Shell("original", $"{Tar} --compare -f ../ours.tar"));
    }

    [Theory]
    [InlineData("cp -p file ../time; echo atad > file; touch -r ../time file")]
    [InlineData("chown 1 file")]
    [InlineData("chmod 600 file")]
    public void Digest_changes_with_a_file(string change)
    {
        Shell("original", "echo data > file");
        string before = Digest("original");
        Shell("original", change);
        Assert.NotEqual(before, Digest("original"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1024)]
    [InlineData(1300)]
    [InlineData(2048)]
    public void Archive_that_is_cut_off_is_refused(int bytes)
    {
        Shell("original", "echo one > a; echo two > b; touch -d 2020-01-01 a b .");
        Assert.Throws<ImageException>(
            () => VolumeArchive.Unpack(new MemoryStream(Pack("original")[..(bytes + 512)]), _disk.Folder("copy")));
    }

    [Fact]
    public void Nothing_is_unpacked_outside_the_folder()
    {
        string outside = _disk.Folder("outside");
        byte[] archive = TestLayers.Of(TestLayers.File("../outside/up"), TestLayers.Link(TarEntryType.SymbolicLink, "link", outside),
            TestLayers.File("link/through"), TestLayers.Folder("swapped"), TestLayers.Link(TarEntryType.SymbolicLink, "swapped", outside));
        string before = Digest("outside");

        VolumeArchive.Unpack(new MemoryStream(archive), _disk.Folder("copy"));

        Assert.Equal(before, Digest("outside"));
        Assert.True(File.Exists(_disk["copy/outside/up"]));
    }

    [Fact]
    public void Archive_that_would_fill_the_disk_is_refused()
    {
        var archive = new MemoryStream(TestLayers.Of(TestLayers.File("file", "text")));
        Assert.Contains("the volume does not fit",
            Assert.Throws<ImageException>(() => VolumeArchive.Unpack(archive, _disk.Folder("copy"), () => 1 << 20)).Message);
    }

    [Fact]
    public void File_that_a_program_has_locked_is_read()
    {
        using var locked = new FileStream(_disk.Write("original/db"), FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        Assert.True(Pack("original").AsSpan().IndexOf("kept"u8) > 0);
    }

    [Theory]
    [InlineData("mkdir inner; mount -t tmpfs tmpfs inner", "something is mounted at ./inner")]
    [InlineData("touch a; for n in $(seq 18); do setfattr -n trusted.$n -v $(printf %060000d 1) a; done", "attributes of ./a exceed")]
    [InlineData("mkdir -p $(printf 'a/%.0s' $(seq 257))", "nested more than 256 deep")]
    public void What_an_archive_cannot_hold_is_not_left_out_silently(string script, string words)
    {
        Shell("original", script);
        Assert.Contains(words, Assert.Throws<ImageException>(() => Pack("original")).Message);
    }

    [Fact]
    public async Task Sparse_file_of_1_GiB_comes_back_on_a_disk_of_100_MiB()
    {
        const string Ends = "stat -c '%s %b' image; head -c 6 image; od -c -j 9M -N 5 image";
        string original = Shell("original", $"echo first > image; truncate -s 9M image; echo last >> image; truncate -s 1G image; {Ends}");
        MountFolder.Run("mount", "-t", "tmpfs", "-o", "size=100m", "tmpfs", _disk.Folder("small"));
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 4 << 20, resumeWriterThreshold: 2 << 20, minimumSegmentSize: 128 << 10));

        await Task.WhenAll(Task.Run(() =>
        {
            using Stream archive = pipe.Reader.AsStream();
            VolumeArchive.Unpack(archive, _disk["small"]);
        }), Task.Run(() =>
        {
            using Stream archive = pipe.Writer.AsStream();
            VolumeArchive.Pack(_disk["original"], archive, CancellationToken.None);
        }));

        Assert.Equal(original, Shell("small", Ends));
    }

    [Fact]
    public void File_that_fills_the_disk_while_it_is_written_is_refused()
    {
        Shell("original", "head -c 40M /dev/urandom > full");
        MountFolder.Run("mount", "-t", "tmpfs", "-o", "size=80m", "tmpfs", _disk.Folder("small"));
        var archive = new MemoryStream(Pack("original"));
        Assert.Contains("does not fit", Assert.Throws<ImageException>(() => VolumeArchive.Unpack(archive, _disk["small"])).Message);
    }

    [Theory]
    [InlineData(UserWithoutName, "--acls")]
    [InlineData(UserRoot, "--acls --xattrs --xattrs-include='*'")]
    public void Access_control_lists_of_GNU_tar_are_applied(string user, string options)
    {
        VolumeArchive.Unpack(ArchiveWithLists(user, options), _disk.Folder("copy"));
        Assert.Equal(Digest("original"), Digest("copy"));
    }

    [Fact]
    public void Access_control_list_with_only_the_name_of_a_user_is_refused() => Assert.Contains("names the user root without a number",
        Assert.Throws<ImageException>(() => VolumeArchive.Unpack(ArchiveWithLists(UserRoot, "--acls"), _disk.Folder("copy"))).Message);

    private MemoryStream ArchiveWithLists(string user, string options)
    {
        string list = $"0x0200000001000700ffffffff02000600{user}04000400ffffffff10000600ffffffff20000000ffffffff";
        Shell("original", $"mkdir sub; touch sub/plain file; setfattr -n system.posix_acl_access -v {list} file; "
            + $"setfattr -n system.posix_acl_default -v {list} sub; tar {options} -cf ../theirs.tar .");
        return new MemoryStream(File.ReadAllBytes(_disk["theirs.tar"]));
    }

    private string Digest(string folder) => VolumeArchive.DigestOf(_disk[folder], CancellationToken.None);

    private byte[] Pack(string folder)
    {
        using var archive = new MemoryStream();
        VolumeArchive.Pack(_disk[folder], archive, CancellationToken.None);
        return archive.ToArray();
    }

    private string Shell(string folder, string script)
    {
        Needs.Program("getfattr");
        MountFolder.Run("sh", "-ec", $"cd {_disk.Folder(folder)}; exec > ../output; {script}");
        return File.ReadAllText(_disk["output"]);
    }
}
