using Hive.Objects;
using Hive.Operations;
using Xunit;

namespace Hive.Tests.Operations;

public sealed class KeptClassTests
{
    private const string Folder = "pvc-1-kept-7";

    [Fact]
    public void Kept_files_that_are_still_in_an_image_get_no_image_of_their_own()
    {
        var facts = new Facts();
        facts.Add(new Question.OneObject(KindOf<PersistentVolumeClaim>.Definition, "shop", "old"), Read<PersistentVolumeClaim>(
            "{'metadata':{'namespace':'shop','name':'old','uid':'u'},'spec':{'volumeName':'v'},'status':{'phase':'Bound'}}"));
        facts.Add(new Question.OneObject(KindOf<PersistentVolume>.Definition, "", "v"), Read<PersistentVolume>(
            "{'spec':{'capacity':{'storage':'1Gi'},'claimRef':{'uid':'u'},'csi':{'driver':'hive.io/local','volumeHandle':'" + Folder + "'},"
            + "'nodeAffinity':{'required':{'nodeSelectorTerms':[{'matchExpressions':"
            + "[{'key':'kubernetes.io/hostname','operator':'In','values':['n1']}]}]}}}}"));
        facts.Add(new Question.AllObjects(KindOf<Pod>.Definition, "shop"), Array.Empty<HiveObject>());
        facts.Add(new Question.AllObjects(KindOf<ResourceQuota>.Definition, "shop"), Array.Empty<HiveObject>());
        facts.Add(new Question.AllObjects(KindOf<PersistentVolumeClaim>.Definition, "shop"), Array.Empty<HiveObject>());
        facts.Add(new Question.Replica(Folder, "n1"), new NodeReplica());
        var kept = new FolderFacts(Folder, Exists: true, IsEmpty: false, Bytes: 5) { RoomForCopy = 9 };
        facts.Add(new Question.OneFolder(Folder, "n1"), kept);

        var refusal = Assert.Throws<OperationRefusal>(() => new ClassChange("shop", "old", ToStandby: true).Next(facts));

        Assert.Contains("start a pod on the claim once", refusal.Message, StringComparison.Ordinal);
    }

    private static T Read<T>(string json) where T : HiveObject, new() => ObjectText.Read<T>(json.Replace('\'', '"'));
}
