using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Volumes;

public sealed class ForgottenStandbyTests
{
    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void Restored_local_volume_points_to_the_image_that_has_replaced_its_folder(bool hasFolder, bool isEnded, bool isFound)
    {
        StandbyRecord record = StandbyRecord.New("n2", 60, default) with { IsEnded = isEnded };
        var report = new ReplicaReport { Record = record, Snapshots = [], HasFolder = hasFolder };
        var facts = new FolderFacts("v", hasFolder, true, 0, null) { Replica = report };
        var volume = new PersistentVolume { Spec = new() { ClaimRef = new() { Namespace = "shop", Name = "orders" } } };

        string advice = facts.FindForgottenStandby(volume) ?? "";

        Assert.Equal(isFound, advice.Contains("on n2; `hive volume class orders standby -n shop`", StringComparison.Ordinal));
    }
}
