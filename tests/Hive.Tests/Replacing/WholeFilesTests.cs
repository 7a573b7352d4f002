using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Hive.Platform;
using Hive.TestKit;
using Hive.Tests.AsEtcd;
using Xunit;

namespace Hive.Tests.Replacing;

public sealed class WholeFilesTests : IDisposable
{
    private readonly Scratch _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void File_is_private_although_a_crash_has_left_a_public_part()
    {
        WholeFiles.Write(_scratch["key.new"], "a longer part", WholeFiles.Public);

        WholeFiles.Write(_scratch["key"], "new");

        Assert.Equal(("new", PrivateFiles.OwnerFile), (File.ReadAllText(_scratch["key"]), File.GetUnixFileMode(_scratch["key"])));
    }

    [Fact]
    public void Full_disk_keeps_the_old_content_and_no_part()
    {
        using var disk = new MountFolder();
        MountFolder.Run("mount", "-o", "remount,size=1m", disk[""]);
        string file = disk.Write("file", "old");

        Assert.Throws<IOException>(() => WholeFiles.Write(file, new byte[2 << 20]));

        Assert.Equal("old", File.ReadAllText(Assert.Single(Directory.GetFiles(disk[""]))));
    }

    [Fact]
    public void File_that_is_mounted_by_itself_is_written_in_place()
    {
        using var disk = new MountFolder();
        string outside = disk.Write("outside");

        WholeFiles.Write(disk.Bind("outside", "inside"), "new");

        Assert.Equal("new", File.ReadAllText(outside));
    }

    [Fact]
    public void Taken_name_is_kept_if_the_caller_does_not_overwrite()
    {
        WholeFiles.Write(_scratch["taken"], "old");
        WholeFiles.Write(_scratch["part"], "new");

        Assert.Throws<IOException>(() => WholeFiles.Place(_scratch["part"], _scratch["taken"], overwrite: false));

        Assert.Equal("old", File.ReadAllText(_scratch["taken"]));
    }

    /// <summary>The analyzer of banned calls is off in these shells, because it would refuse their clocks and files too.</summary>
    [Theory]
    [InlineData("Hive.Drone", false)]
    [InlineData("Hive.Control", false)]
    [InlineData("Hive.Tests", true)]
    public void Shells_of_pure_projects_call_no_rename_of_the_framework(string assembly, bool renames)
    {
        using var file = new PEReader(File.OpenRead(Path.Combine(AppContext.BaseDirectory, assembly + ".dll")));
        MetadataReader code = file.GetMetadataReader();

        Assert.Equal(renames, code.MemberReferences.Select(code.GetMemberReference).Any(call =>
            code.GetString(call.Name) is "Move" or "MoveTo" or "Replace" && call.Parent.Kind == HandleKind.TypeReference
            && code.GetString(code.GetTypeReference((TypeReferenceHandle)call.Parent).Namespace) == "System.IO"));
    }
}
