using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Hive.Drone.Runtimes;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>The namespaces that may use one private image, each with the hash of its last accepted login.</summary>
internal sealed record ImageGrants(ImmutableArray<(string Namespace, string Login)> Entries)
{
    /// <summary>The oldest namespace beyond this number must show its login again.</summary>
    public const int MostNamespaces = 1000;

    public static ImageGrants None { get; } = new([]);

    /// <summary>A damaged line grants nothing.</summary>
    public static ImageGrants Parse(IEnumerable<string> lines)
    {
        IEnumerable<string[]> pairs = lines.Select(line => line.Split(' ')).Where(words => words.Length == 2);
        return new([.. pairs.Select(words => (words[0], words[1]))]);
    }

    public static string HashOf(ImageReference image, RegistryCredential login)
    {
        string text = string.Join('\0', image.Registry, login.User, login.Password);
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    public bool HasNamespace(string name) => Entries.Any(entry => entry.Namespace == name);

    public bool HasLogin(string hash) => Entries.Any(entry => entry.Login == hash);

    public ImageGrants With(string @namespace, string login)
    {
        var others = Entries.Where(entry => entry.Namespace != @namespace);
        return new([.. others.TakeLast(MostNamespaces - 1), (@namespace, login)]);
    }

    public string ToText() => string.Concat(Entries.Select(entry => $"{entry.Namespace} {entry.Login}\n"));
}
