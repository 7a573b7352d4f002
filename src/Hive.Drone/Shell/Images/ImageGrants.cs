using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Hive.Drone.Runtimes;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>The namespaces that may use one private image.</summary>
internal sealed record ImageGrants(ImmutableArray<ImageGrant> Entries)
{
    /// <summary>The oldest namespace beyond this number must show its login again.</summary>
    public const int MostNamespaces = 1000;

    public static ImageGrants None { get; } = new([]);

    /// <summary>A damaged line grants nothing.</summary>
    public static ImageGrants Parse(IEnumerable<string> lines) => new([.. lines.Select(ImageGrant.Parse).OfType<ImageGrant>()]);

    public static string HashOf(ImageReference image, RegistryCredential login)
    {
        string text = string.Join('\0', image.Registry, login.User, login.Password);
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    public ImageGrant? Find(string space) => Entries.FirstOrDefault(entry => entry.Namespace == space);

    public ImageGrant? FindByLogin(IEnumerable<string> hashes) => Entries.FirstOrDefault(entry => hashes.Contains(entry.Login));

    public bool AreAllFrom(string repository) => Entries.All(entry => entry.Repository == repository);

    public ImageGrants With(ImageGrant grant)
    {
        if (Find(grant.Namespace) is { } former && former.NewestPod > grant.NewestPod)
        {
            grant = grant with { NewestPod = former.NewestPod };
        }
        var others = Entries.Where(entry => entry.Namespace != grant.Namespace);
        return new([.. others.TakeLast(MostNamespaces - 1), grant]);
    }

    public string ToText() => string.Concat(Entries.Select(entry => entry.ToLine()));
}
