using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>
/// The file <c>cluster-identity</c> in a drone's folder. It has the hash of the CA's key, and the
/// <see cref="ClusterIdentity"/> with which the drone has marked its containers. If another tool signs
/// the CA again, the certificate loses that identity, and the drone would start each pod a second time.
/// </summary>
public sealed class ClusterIdentityFile(string dataDirectory, X509Certificate2 authority)
{
    private readonly string _path = Path.Combine(dataDirectory, "cluster-identity");

    /// <summary>Returns the identity of the certificate if the file is missing, or belongs to another CA.</summary>
    public string Read() => FindRecorded() ?? ClusterIdentity.Of(authority);

    /// <summary>Stores the identity, unless the file already has one for this CA.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public void Record()
    {
        if (FindRecorded() is not null) return;
        WholeFiles.Write(_path, $"{AuthorityHash.Of(authority)} {ClusterIdentity.Of(authority)}\n");
    }

    private string? FindRecorded()
    {
        const int Digits = 64;
        string[] words = File.Exists(_path) ? SystemFile.ReadText(_path).Trim().Split(' ') : [];
        return words is [var key, { Length: Digits } identity] && key == AuthorityHash.Of(authority) ? identity : null;
    }
}
