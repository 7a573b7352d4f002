using System.Security.Cryptography;
using System.Text;

namespace Hive.Compose;

/// <summary>
/// Chooses the names and digests that follow from secret content. They stand in objects that more users
/// may read, so they must not let these users test guesses of the content.
/// </summary>
/// <param name="Present">The Secrets that the project has. One with the same content keeps its name.</param>
/// <param name="Salt">Random bytes that are stored only in a Secret.</param>
public sealed record KnownSecrets(IReadOnlyList<Secret> Present, byte[] Salt)
{
    /// <summary>Without a cluster, the names follow from the content alone, so that the same files give the same manifests.</summary>
    public static KnownSecrets None { get; } = new([], []);

    /// <summary>False while a node runs version 0.3.0, which needs a shell in the image for a hidden health check or hook.</summary>
    public bool NodesReadHiddenCommands { get; init; } = true;

    /// <summary>True if the objects go to a cluster. Otherwise the user wants to read and edit them.</summary>
    internal bool HasViewers => Salt.Length > 0;

    /// <summary>Returns a digest that only a reader of the salt can compare with files.</summary>
    public string Conceal(string digest) => Convert.ToHexStringLower(HMACSHA256.HashData(Salt, Encoding.UTF8.GetBytes(digest)));

    internal string NameOf(string stem, Secret secret)
    {
        byte[] content = HiveJson.Write(secret);
        string fresh = $"{stem}-{ComposeNames.Hash([.. Salt, .. content])}";
        bool HasStem(Secret present) =>
            present.Name.Length == fresh.Length && present.Name.StartsWith(stem + "-", StringComparison.Ordinal);
        bool HasContent(Secret present) => HiveJson.Write(new Secret { Data = present.Data }).AsSpan().SequenceEqual(content);

        return Present.FirstOrDefault(present => HasStem(present) && HasContent(present))?.Name ?? fresh;
    }
}
