using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;

namespace Hive.Configuration;

/// <summary>
/// The file with a member's encryption keys. It is stored beside the cluster's authority, and
/// copied to joining members together with it. Members on the same machine may share it.
/// </summary>
public sealed class EncryptionKeyFile(string path) : IEncryptionKeyFile
{
    public const string FileName = "secrets.keys";

    public string Path { get; } = path;

    /// <summary>Reads the keys. A missing file means that there are none.</summary>
    /// <exception cref="InvalidDataException">The file is damaged. The member must not start
    /// without its keys.</exception>
    public EncryptionKeys Load()
    {
        if (!File.Exists(Path)) return EncryptionKeys.None;
        EncryptionKeys keys = EncryptionKeys.Parse(SystemFile.ReadText(Path), out string? problem);
        return problem is null ? keys : throw new InvalidDataException($"{Path}: {problem}");
    }

    /// <summary>Replaces the whole file. When this returns, it is on the disk.</summary>
    public void Save(EncryptionKeys keys) => WholeFiles.Write(Path, keys.ToText(), isShared: true);
}
