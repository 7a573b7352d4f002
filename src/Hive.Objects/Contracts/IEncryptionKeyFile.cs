namespace Hive.Objects.Contracts;

/// <summary>Where a member keeps its encryption keys.</summary>
public interface IEncryptionKeyFile
{
    string Path { get; }

    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    EncryptionKeys Load();

    /// <summary>When this returns, the keys are on the disk.</summary>
    void Save(EncryptionKeys keys);
}
