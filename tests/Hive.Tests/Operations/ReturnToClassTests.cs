using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Operations;
using Xunit;

namespace Hive.Tests.Operations;

public sealed class ReturnToClassTests
{
    private const string Folder = "pvc-1";

    [Fact]
    public void Record_of_an_ended_class_does_not_stand_in_for_a_missing_folder()
    {
        var facts = new Facts();
        facts.Add(new Question.OneObject(KindOf<PersistentVolumeClaim>.Definition, "shop", "data"), Read<PersistentVolumeClaim>(
            "{'metadata':{'namespace':'shop','name':'data','uid':'u'},'spec':{'volumeName':'v'},'status':{'phase':'Bound'}}"));
        facts.Add(new Question.OneObject(KindOf<PersistentVolume>.Definition, "", "v"), Read<PersistentVolume>(
            "{'spec':{'capacity':{'storage':'1Gi'},'claimRef':{'uid':'u'},'csi':{'driver':'hive.io/local','volumeHandle':'" + Folder + "'},"
            + "'nodeAffinity':{'required':{'nodeSelectorTerms':[{'matchExpressions':"
            + "[{'key':'kubernetes.io/hostname','operator':'In','values':['n1']}]}]}}}}"));
        facts.Add(new Question.AllObjects(KindOf<Pod>.Definition, "shop"), Array.Empty<HiveObject>());
        facts.Add(new Question.AllObjects(KindOf<ResourceQuota>.Definition, "shop"), Array.Empty<HiveObject>());
        facts.Add(new Question.AllObjects(KindOf<PersistentVolumeClaim>.Definition, "shop"), Array.Empty<HiveObject>());
        StandbyRecord ended = StandbyRecord.New("n2", 60, default) with { Standby = "n1", IsEnded = true };
        facts.Add(new Question.Replica(Folder, "n1"), new NodeReplica(new ReplicaReport { Snapshots = [], Record = ended }));
        facts.Add(new Question.OneFolder(Folder, "n1"), new FolderFacts(Folder, Exists: false, IsEmpty: true, Bytes: 0));

        var refusal = Assert.Throws<OperationRefusal>(() => new ClassChange("shop", "data", ToStandby: true).Next(facts));

        Assert.Contains("has no folder on n1", refusal.Message, StringComparison.Ordinal);
    }

    private static T Read<T>(string json) where T : HiveObject, new() => ObjectText.Read<T>(json.Replace('\'', '"'));
}
