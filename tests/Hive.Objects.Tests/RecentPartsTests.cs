using System.Text;
using Xunit;

namespace Hive.Objects.Tests;

public sealed class RecentPartsTests
{
    private static readonly KindDefinition Kind = KindOf<Pod>.Definition;

    private readonly StorageCodec _codec = new(EncryptionKeys.None, new RecentParts());

    [Fact]
    public void Pods_of_each_workload_come_to_share_their_containers()
    {
        foreach (string image in (string[])["old", "new"])
        {
            Pod[] pods = [.. Enumerable.Range(0, 20).Select(number => Read(Json(number, image)))];

            Assert.All(pods, pod => Assert.Equal(image, pod.Spec.Containers[0].Image));
            Assert.Same(pods[^2].Spec.Containers, pods[^1].Spec.Containers);
        }
    }

    [Fact]
    public void Large_part_is_not_kept()
    {
        byte[] json = Json(1, new string('a', 3000));

        Assert.NotSame(Read(json).Spec.Containers[0].Image, Read(json).Spec.Containers[0].Image);
    }

    [Fact]
    public void Changed_and_damaged_pods_are_read_as_without_sharing()
    {
        var random = new Random(1);
        EarlierVersion? earlier = null;
        for (int round = 0; round < 3000; round++)
        {
            byte[] json = Json(random.Next(13), new string('a', random.Next(3)));
            if (random.Next(3) == 0) json[random.Next(json.Length)] = json[random.Next(json.Length)];
            if (random.Next(2) == 0) earlier = null;

            Decoded<HiveObject> plain = Kind.ReadStored(json, earlier), shared = _codec.Read(Kind, [], json, earlier);

            Assert.Equal(plain.Error, shared.Error);
            if (!plain.Ok) continue;
            Assert.Equal(HiveJson.Write(plain.Value), HiveJson.Write(shared.Value!));
            earlier = new EarlierVersion(Value: shared.Value!, Bytes: json);
        }
    }

    private Pod Read(byte[] json) => (Pod)_codec.Read(Kind, [], json).Value!;

    private static byte[] Json(int number, string image) => Encoding.UTF8.GetBytes($$$$"""
        {"metadata":{"name":"p{{{{number}}}}","creationTimestamp":"2026-01-01T00:00:00Z","labels":{"a":"b"},
        "managedFields":[{"fieldsV1":{"f:spec":{}}}]},"spec":{"priority":{{{{number}}}},
        "containers":[{"image":"{{{{image}}}}","resources":{"limits":{"cpu":"1"}},"readinessProbe":{"httpGet":{"port":"http"}}}]}}
        """);
}
