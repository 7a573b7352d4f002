using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>Hive's commands delete nothing in a mount or behind a link.</summary>
public sealed class DeletionTests
{
    [Fact]
    public void No_project_of_the_product_calls_the_recursive_deletion_of_the_framework()
    {
        string[] assemblies = [.. Directory.GetFiles(Path.Combine(Tool.Repository, "src"), "*.csproj", SearchOption.AllDirectories)
            .Select(Path.GetFileNameWithoutExtension)
            .Select(project => Path.Combine(AppContext.BaseDirectory, $"{(project == "Hive" ? "hive" : project)}.dll"))];

        string[] callers = [.. assemblies.Where(DeletesRecursively).Select(file => Path.GetFileName(file))];

        Assert.NotEmpty(assemblies);
        Assert.True(DeletesRecursively(typeof(DeletionTests).Assembly.Location), "the check misses the calls in the tests themselves");
        Assert.True(callers.Length == 0,
            $"{string.Join(", ", callers)}: Directory.Delete(path, recursive) enters mounts. Use Hive.Platform.FileTree");
    }

    [Fact]
    public async Task Purge_keeps_the_files_of_a_mount_and_names_it()
    {
        using var machine = new MountFolder();
        string own = machine.Write("root/var/lib/hive/queen-1/journal"), photo = machine.Write("photos/one");
        string mount = machine.Bind("photos", "root/var/lib/hive/drone-1/claims/photos");

        ToolResult purge = await Tool.RunAsync(Tool.Hive, ["uninstall", "--purge", "--root", machine["root"]]);

        Assert.Equal((true, false), (File.Exists(photo), File.Exists(own)));
        Assert.Equal((1, $"hive: Hive deletes nothing in a mounted file system; unmount {mount} and try again"),
            (purge.ExitCode, purge.Error.Trim()));
    }

    [Fact]
    public async Task Uninstall_removes_the_logs_of_pods()
    {
        using var machine = new MountFolder();
        machine.Write("root/var/log/syslog");
        machine.Write("root/var/log/pods/default_web_1/.hive-drone", "/var/lib/hive/drone-1");
        machine.Write("root/var/log/pods/default_web_1/main/0.log");
        machine.Link("root/var/log/containers/web_default_main-1.log", "root/var/log/pods/default_web_1/main/0.log");

        (await Tool.RunAsync(Tool.Hive, ["uninstall", "--root", machine["root"]])).Must();

        Assert.Equal([machine["root/var/log/syslog"]], Directory.GetFileSystemEntries(machine["root/var/log"]));
    }

    [Fact]
    public async Task Purge_empties_a_linked_data_folder_and_removes_the_mounts_of_pods()
    {
        using var machine = new MountFolder();
        string photo = machine.Write("photos/one");
        machine.Link("root/var/lib/hive", "large");
        machine.Link("large/drone-2", "photos");
        machine.Write("large/drone-1/claims/pvc-1/rows");
        machine.Disk("large/drone-1/pods/uid/volumes/memory");
        machine.Bind("photos", "large/drone-1/pods/uid/subpaths/main/0-0");

        ToolResult purge = await Tool.RunAsync(Tool.Hive, ["uninstall", "--purge", "--root", machine["root"]]);

        Assert.True(File.Exists(photo));
        Assert.Contains($"was a link to {machine["photos"]}; the files there were kept", purge.Must().Output, StringComparison.Ordinal);
        Assert.Matches("deletes these volumes for ever:\n.*drone-1/claims/pvc-1: ", purge.Output);
        Assert.Empty(Directory.GetFileSystemEntries(machine["large"]));
    }

    /// <summary>True if the assembly refers to <c>Directory.Delete(string, bool)</c> or <c>DirectoryInfo.Delete(bool)</c>.</summary>
    private static bool DeletesRecursively(string assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly));
        MetadataReader metadata = file.GetMetadataReader();
        return metadata.MemberReferences.Select(metadata.GetMemberReference).Any(member =>
            metadata.GetString(member.Name) == "Delete" && member.Parent.Kind == HandleKind.TypeReference
            && metadata.GetString(metadata.GetTypeReference((TypeReferenceHandle)member.Parent).Name) is "Directory" or "DirectoryInfo"
            && metadata.GetBlobBytes(member.Signature)[^1] == (byte)SignatureTypeCode.Boolean);
    }
}
