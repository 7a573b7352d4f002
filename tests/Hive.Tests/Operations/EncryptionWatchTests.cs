using Hive.Commands;
using Hive.Objects;
using Xunit;

namespace Hive.Tests.Operations;

public sealed class EncryptionWatchTests
{
    [Theory]
    [InlineData("0.3.0", "EncryptedPathsWork", 0, "")]
    [InlineData("0.3.0", "NoPathBroken", 80, "n: it has not reached all other nodes")]
    [InlineData("0.3.0", "PathBroken", 80, "n: allow the port")]
    [InlineData("0.2.0", "NoPathBroken", 0, "n: it has not reached all other nodes")]
    [InlineData("0.2.0", "NoPathBroken", 80, "")]
    public void Silence_proves_only_the_paths_of_an_earlier_drone(string release, string reason, int seconds, string missing)
    {
        string key = Convert.ToBase64String([1, .. new byte[31]]), version = (HiveRelease.Current with { Version = release }).NodeVersion;
        var paths = new NodeCondition
        {
            Type = DroneConditions.PodNetworkDegraded,
            Status = $"{reason == "PathBroken"}",
            Reason = reason,
            Message = "allow the port",
        };
        StringMap annotations = StringMap.Of((TunnelIdentity.Annotation, $"{key} 1 192.0.2.1 direct release={version}"));
        var node = new Node
        {
            Metadata = new() { Name = "n", Annotations = annotations },
            Status = new() { Conditions = [new() { Type = "Ready", Status = "True" }, paths] },
        };

        Assert.Equal(missing, string.Concat(EncryptionWatch.FindMissing([node], TimeSpan.FromSeconds(seconds))));
    }
}
