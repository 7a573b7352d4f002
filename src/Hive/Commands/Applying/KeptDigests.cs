using Hive.Compose;
using Hive.Objects;
using Hive.Objects.Yaml;

namespace Hive.Commands.Applying;

/// <summary>
/// A ConfigMap with the digest behind each tag of a project. It stays when the services are deleted, as
/// Docker's images do. Otherwise a database could return with an older or newer program than wrote its files.
/// </summary>
internal static class KeptDigests
{
    private const string Key = "images";

    public static string NameOf(ComposeInput input) => $"{input.Label}-image-digests";

    /// <summary>Returns the digest of each image. Each line has the form <c>IMAGE@DIGEST</c>.</summary>
    public static Dictionary<string, string> Read(ConfigMap? map)
    {
        var digests = new Dictionary<string, string>();
        foreach (string line in (map?.Data.Get(Key) ?? "").Split('\n'))
        {
            if (line.Split('@') is [var image, var digest]) digests[image] = digest;
        }
        return digests;
    }

    /// <summary>Returns the map for the project's present images. It returns none if no image has a digest.</summary>
    public static Manifest[] Describe(ComposeInput input, Translation translation, LiveProject live)
    {
        // A command that leaves out some services does not know which images are still in use.
        bool isPartial = input.Source.OneOff is not null || input.Source.InactiveServices.Count > 0;
        Dictionary<string, string> digests = isPartial ? Read(live.Digests) : [];
        foreach (ServicePlan service in translation.Services.Where(service => service.Pull is not null))
        {
            if (input.Images.Digests.GetValueOrDefault(service.Name) is { } digest) digests[service.Pull!.Image] = digest;
        }
        string lines = string.Join('\n', digests.Select(one => $"{one.Key}@{one.Value}").Order(StringComparer.Ordinal));
        if (lines.Length == 0) return [];

        StringMap labels = StringMap.Of((ComposeNames.ProjectLabel, input.Label));
        var metadata = new ObjectMeta { Name = NameOf(input), Namespace = input.Namespace, Labels = labels };
        var map = new ConfigMap { Metadata = metadata, Data = StringMap.Of((Key, lines)) };
        return [new Manifest(HiveJson.ToNode(map), map.ApiVersion, map.Kind, map.Name, map.Namespace)];
    }
}
