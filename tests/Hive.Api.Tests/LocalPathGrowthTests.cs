using System.Text;
using Hive.Admission;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests;

public sealed class LocalPathGrowthTests
{
    [Theory]
    [InlineData(LocalStorage.Provisioner, true, true)]
    [InlineData(LocalStorage.Provisioner, false, false)]
    [InlineData("other.test", true, false)]
    [InlineData(LocalStorage.Provisioner, true, false, "local.storageclass.storage.k8s.io/requests.storage")]
    public void Claim_with_a_local_volume_grows_if_the_class_local_allows_it(string driver, bool isAllowed, bool grows, string key = "pods")
    {
        var cluster = new Reader(new StorageClass { Metadata = new() { Name = "local" }, AllowVolumeExpansion = isAllowed },
            new ResourceQuota { Spec = new() { Hard = OrdinalMap.FromPairs([KeyValuePair.Create(key, Quantity.Parse("1Gi"))]) } },
            new PersistentVolume { Metadata = new() { Name = "v" }, Spec = new() { Csi = new() { Driver = driver } } });
        var call = new AdmissionCall(KindOf<PersistentVolumeClaim>.Definition, ClaimOf("1Gi"), ClaimOf("2Gi"), "", new("ann", []),
            cluster, "", Time.From(DateTimeOffset.UnixEpoch));
        Assert.Equal(grows, new ClaimClasses().Admit(call) is null);
    }

    private static PersistentVolumeClaim ClaimOf(string size) => HiveJson.Read<PersistentVolumeClaim>(Encoding.UTF8.GetBytes($$$"""
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "status": {"phase": "Bound"},
         "spec": {"resources": {"requests": {"storage": "{{{size}}}"}}, "storageClassName": "local-path", "volumeName": "v"}}
        """)).Value!;

    private sealed class Reader(params HiveObject[] objects) : IClusterReader
    {
        public ClusterSettings Settings => ClusterSettings.Defaults;

        public T? Find<T>(string ns, string name) where T : HiveObject => All<T>().FirstOrDefault(one => one.Name == name);

        public IEnumerable<T> All<T>(string ns = "") where T : HiveObject => objects.OfType<T>();

        public IEnumerable<HiveObject> All(KindDefinition kind, string ns) => [];
    }
}
