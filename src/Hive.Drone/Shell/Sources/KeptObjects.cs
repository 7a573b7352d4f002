using System.Security.Cryptography;
using System.Text;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// The ConfigMaps and Secrets of one pod's environment variables, as the queens last sent them. With
/// them, a container can start again while no queen answers. The folder is deleted with the pod.
/// </summary>
internal sealed class KeptObjects(string folder)
{
    /// <summary>The containers of a pod start at the same time, and may use the same object.</summary>
    private static readonly Lock Gate = new();

    /// <summary>Stores the answer of a queen. If there was none, returns the stored one.</summary>
    /// <exception cref="IOException">The answer cannot be stored.</exception>
    public LinkAnswer<T> Complete<T>(string kind, string name, LinkAnswer<T> answer) where T : HiveObject, new()
    {
        string file = FileOf(kind, name);
        lock (Gate)
        {
            byte[]? stored = File.Exists(file) ? SystemFile.ReadBytes(file) : null;
            if (answer.Fate == LinkFate.Unreachable && stored is not null)
            {
                if (stored.AsSpan().SequenceEqual(Missing)) return LinkAnswer<T>.Failed(LinkFate.NotFound, "not found");
                return HiveJson.Read<T>(stored).Value is { } value ? LinkAnswer<T>.Of(value) : answer;
            }
            if (answer.Fate is not (LinkFate.Ok or LinkFate.NotFound)) return answer;
            ReadOnlySpan<byte> content = answer.Value is { } fresh ? HiveJson.Write(fresh) : Missing;
            if (content.SequenceEqual(stored)) return answer;
            PrivateFiles.CreateFolder(folder);
            WholeFiles.Write(file, content);
            return answer;
        }
    }

    /// <summary>Returns null unless a container of the pod has started with a variable from this Secret.</summary>
    public Secret? FindSecret(string name)
    {
        string file = FileOf("secret", name);
        lock (Gate) return File.Exists(file) ? HiveJson.Read<Secret>(SystemFile.ReadBytes(file)).Value : null;
    }

    private string FileOf(string kind, string name) =>
        Path.Combine(folder, $"{kind}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))}");

    /// <summary>Stands for an optional object that does not exist. An empty file would also result from a power cut.</summary>
    private static ReadOnlySpan<byte> Missing => "missing"u8;
}
