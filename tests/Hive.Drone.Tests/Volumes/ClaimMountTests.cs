using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Hive.Platform;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

/// <summary>The folders and mounts that a drone makes for a claim.</summary>
public sealed class ClaimMountTests : IDisposable
{
    private readonly MountFolder _disk = new();
    private readonly QueensInMemory _queens = new();

    private string Link => _disk["pod/volumes/data"];

    public void Dispose() => _disk.Dispose();

    [Fact]
    public async Task Missing_folder_of_a_used_volume_is_an_error()
    {
        TestClaims.Bind(_queens, "c", Own("lost"), isUsed: true);
        VolumeException failure = await Assert.ThrowsAsync<VolumeException>(() => PrepareAsync());
        Assert.Contains("claims/lost of persistentvolumeclaim \"c\" is missing", failure.Message, StringComparison.Ordinal);
        Assert.False(Path.Exists(_disk["drone/claims/lost"]));
    }

    [Fact]
    public async Task Copy_has_the_files_owners_and_links_of_its_original()
    {
        _disk.Write("drone/claims/one/deep/file", "rows");
        _disk.Write("secret");
        _disk.Link("drone/claims/one/out", "secret");
        await Script.RunAsync(_disk["drone/claims/one"], "chown 7:8 deep/file; chmod 640 deep/file; ln deep/file twin; chmod 750 .");
        _disk.Write("drone/claims/.unfinished-two/stale");
        TestClaims.Bind(_queens, "c", Own("two", copyOf: "one"));

        await PrepareAsync();

        const string Listing = "find . -printf '%p %y %m %U %G %n %l\\n' | sort; cat twin";
        Assert.Equal(await Script.RunAsync(_disk["drone/claims/one"], Listing), await Script.RunAsync(Link, Listing));
        Assert.Empty(Mounts.Below(_disk["pod"]));
    }

    [Fact]
    public async Task Copy_of_a_missing_original_makes_no_folder()
    {
        TestClaims.Bind(_queens, "c", Own("two", copyOf: "one"));
        await Assert.ThrowsAsync<VolumeException>(() => PrepareAsync());
        Assert.False(Path.Exists(_disk["drone/claims/two"]));
    }

    [Fact]
    public async Task Mount_options_hold_also_after_a_reboot_without_queens()
    {
        TestClaims.Bind(_queens, "c", Own("one") with { MountOptions = ["ro", "noexec", "discard"] });
        Assert.Contains("mountOptions discard.", Assert.Single((await PrepareAsync()).Warnings).Message, StringComparison.Ordinal);
        Mounts.Clear(_disk["pod"]);
        _queens.Unreachable = true;

        await PrepareAsync();

        Assert.StartsWith("ro,noexec", await Script.RunAsync(Link, "findmnt -n -o VFS-OPTIONS --target ."), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nas", "nas:/export")]
    [InlineData("fd00::1", "[fd00::1]:/export")]
    public async Task Export_is_mounted_once_by_the_program_of_the_machine(string server, string source)
    {
        string program = _disk.Write("bin/mount.nfs", $"#!/bin/sh\necho \"$1 $3 $4\" >>{_disk["calls"]}; /bin/mount -t tmpfs nfs \"$2\"\n");
        ProgramFile.Write(program, await File.ReadAllBytesAsync(program));
        TestClaims.Bind(_queens, "c", new() { Nfs = new() { Server = server, Path = "/export" }, MountOptions = ["nfsvers=4.1"] });

        await PrepareAsync(_disk["bin"]);
        await PrepareAsync(_disk["bin"]);

        Assert.Equal($"{source} -o rw,nfsvers=4.1\n", await File.ReadAllTextAsync(_disk["calls"]));
        Assert.Equal("nfs\n", await Script.RunAsync(Link, "findmnt -n -o SOURCE --target ."));
    }

    [Fact]
    public async Task Export_on_a_node_without_the_program_names_the_package()
    {
        TestClaims.Bind(_queens, "c", new() { Nfs = new() { Server = "nas", Path = "/export" } });
        VolumeException failure = await Assert.ThrowsAsync<VolumeException>(() => PrepareAsync(_disk.Folder("bin")));
        Assert.Contains("install the package nfs-common", failure.Message, StringComparison.Ordinal);
        Assert.False(Path.Exists(Link));
    }

    private static PersistentVolumeSpec Own(string handle, string? copyOf = null) => new()
    {
        Csi = new()
        {
            Driver = LocalStorage.Provisioner,
            VolumeHandle = handle,
            VolumeAttributes = copyOf is null ? StringMap.Empty : StringMap.Of((LocalStorage.CopyOf, copyOf)),
        },
    };

    private Task<OrderOutcome> PrepareAsync(string? programFolder = null) =>
        TestClaims.DriverFor(_queens, _disk["drone"], programFolder).PrepareAsync(
            new DesiredPod(new PodUid("user"), TestPods.Shell("user", ":"), new Revision(1)), TestClaims.Claim("c"), Link, default);
}
