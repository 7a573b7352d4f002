using System.Security.Cryptography;
using System.Text;
using Hive.Compose;
using Hive.Objects;
using Hive.Objects.Yaml;

namespace Hive.Commands.Applying;

/// <summary>
/// A Secret with the digest behind each tag of a project, and with the salt of <see cref="KnownSecrets"/>.
/// It stays when the services are deleted, as Docker's images do. Otherwise a database could return
/// with an older or newer program than wrote its files.
/// </summary>
internal static class ProjectRecord
{
    private const string ImagesKey = "images", SaltKey = "salt";
    private const int SaltBytes = 32;

    public static string NameOf(ComposeInput input) => $"{input.Label}-hive-record";

    /// <summary>Returns the digest of each image. Each line has the form <c>IMAGE@DIGEST</c>.</summary>
    public static Dictionary<string, string> ReadDigests(Secret? record)
    {
        var digests = new Dictionary<string, string>();
        foreach (string line in Encoding.UTF8.GetString(Read(record, ImagesKey)).Split('\n'))
        {
            if (line.Split('@') is [var image, var digest]) digests[image] = digest;
        }
        return digests;
    }

    /// <summary>Returns new random bytes for a project without a record.</summary>
    public static byte[] ReadSalt(Secret? record) =>
        Read(record, SaltKey) is { Length: SaltBytes } salt ? salt : RandomNumberGenerator.GetBytes(SaltBytes);

    /// <summary>Returns the record for a change. It returns none if a later apply needs neither digests nor the salt.</summary>
    public static Manifest[] Describe(ProjectChange change)
    {
        (ComposeInput input, LiveProject live, Translation translation, _) = change;

        // A command that leaves out some services does not know which images are still in use.
        bool isPartial = input.Source.OneOff is not null || input.Source.InactiveServices.Count > 0;
        Dictionary<string, string> digests = isPartial ? ReadDigests(live.Record) : [];
        foreach (ServicePlan service in translation.Services.Where(service => service.Pull is not null))
        {
            if (input.Images.Digests.GetValueOrDefault(service.Name) is { } digest) digests[service.Pull!.Image] = digest;
        }
        bool comparesClaims = translation.Claims.Any(claim => claim.ComparedPath is not null);
        bool pushesFiles = translation.Services.Any(service => service.Files.Count > 0);
        if (digests.Count == 0 && !comparesClaims && !pushesFiles) return [];

        string lines = string.Join('\n', digests.Select(one => $"{one.Key}@{one.Value}").Order(StringComparer.Ordinal));
        StringMap labels = StringMap.Of((ComposeNames.ProjectLabel, input.Label));
        var record = new Secret
        {
            Metadata = new() { Name = NameOf(input), Namespace = input.Namespace, Labels = labels },
            Data = OrdinalMap<Bytes>.Empty.With(ImagesKey, Encoding.UTF8.GetBytes(lines + "\n")).With(SaltKey, input.Secrets.Salt),
        };
        return [new Manifest(HiveJson.ToNode(record), record.ApiVersion, record.Kind, record.Name, record.Namespace)];
    }

    private static byte[] Read(Secret? record, string key) =>
        record is not null && record.Data.TryGetValue(key, out Bytes value) ? value.Span.ToArray() : [];
}
