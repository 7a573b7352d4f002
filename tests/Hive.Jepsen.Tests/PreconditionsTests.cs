using Hive.Jepsen.Members;
using Hive.Jepsen.Nemeses;
using Hive.Jepsen.Workloads;
using Xunit;

namespace Hive.Jepsen.Tests;

/// <summary>Missing programs are reported in one line, with a solution.</summary>
public sealed class PreconditionsTests
{
    private static readonly Machine Full = new(true, _ => true);

    [Theory]
    [InlineData("partition", "nft", "nftables")]
    [InlineData("partition-bridge", "ip", "iproute2")]
    [InlineData("loss", "nsenter", "util-linux")]
    [InlineData("slow", "tc", "iproute2")]
    [InlineData("clock-jump", "faketime/libfaketimeMT.so.1", "libfaketime")]
    [InlineData("disk-full", "fallocate", "util-linux")]
    [InlineData("slow-disks", "gcc", "gcc")]
    [InlineData("drone-cut", "nft", "nftables")]
    [InlineData("engine-kill", "dockerd", "docker.io")]
    [InlineData("engine-kill", "/bin/busybox", "busybox-static")]
    public void Missing_program_is_reported_with_its_package(string nemesis, string thing, string package)
    {
        string? missing = Preconditions.Missing(NemesisCatalog.Needs([nemesis]), Full with { Has = name => name != thing });
        Assert.EndsWith($"need {thing}: install the package {package}", missing, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', missing!);
    }

    [Theory]
    [InlineData("partition")]
    [InlineData("slow")]
    [InlineData("disk-full")]
    [InlineData("drone-kill")]
    [InlineData("engine-kill")]
    public void Missing_root_permission_is_reported_first(string nemesis) =>
        Assert.EndsWith("need root: run as root", Preconditions.Missing(NemesisCatalog.Needs([nemesis]), new Machine(false, _ => false)),
            StringComparison.Ordinal);

    [Fact]
    public void Machine_with_all_programs_passes_and_kill_needs_none()
    {
        Assert.Null(Preconditions.Missing(NemesisCatalog.Needs(NemesisCatalog.Names), Full));
        Assert.Null(Preconditions.Missing(NemesisCatalog.Needs(
            ["kill", "kill-all", "pause", "corrupt", "transfer", "rolling-restart", "data-loss"]), new Machine(false, _ => false)));
        Assert.Null(Preconditions.MissingForNamespaces(Full));
        Assert.NotNull(Preconditions.MissingForNamespaces(Full with { IsRoot = false }));
    }

    /// <summary>
    /// After <c>su</c> without a login shell, the path lacks root's folders. Programs that the
    /// check finds there must also be found when they are started.
    /// </summary>
    [Fact]
    public async Task Programs_are_searched_in_the_same_folders_as_by_the_preconditions() =>
        Assert.EndsWith(":/usr/sbin:/sbin", (await Tool.RunAsync("sh", "-c", "echo $PATH")).Trim(), StringComparison.Ordinal);

    [Fact]
    public void Pods_need_root() => Assert.NotNull(
        Preconditions.Missing(WorkloadCatalog.Create(WorkloadCatalog.WithDrones, new Histories.Recorder()).Needs,
            new Machine(false, _ => true)));
}
