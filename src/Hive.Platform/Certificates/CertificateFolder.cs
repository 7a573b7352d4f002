using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>
/// A folder of PEM files: <c>ca.crt</c>, <c>ca.key</c>, and pairs <c>NAME.crt</c> and
/// <c>NAME.key</c>. Keys have mode 0600. Files are written under another name and then renamed, so
/// a file is never incomplete.
/// </summary>
public sealed class CertificateFolder(string path)
{
    private const UnixFileMode Private = PrivateFiles.OwnerFile, Public = WholeFiles.Public;
    private const string Unfinished = WholeFiles.Unfinished;

    public string Path { get; } = path;

    /// <summary>The authority's certificate.</summary>
    public string AuthorityFile => File("ca.crt");

    public string AuthorityKeyFile => File("ca.key");

    public string CertificateFile(string name) => File($"{name}.crt");

    public string KeyFile(string name) => File($"{name}.key");

    /// <summary>True if the folder holds an authority with its key.</summary>
    public bool HasAuthority => System.IO.File.Exists(AuthorityFile) && System.IO.File.Exists(AuthorityKeyFile);

    public bool Has(string name) => System.IO.File.Exists(CertificateFile(name)) && System.IO.File.Exists(KeyFile(name));

    /// <summary>Why <see cref="Load"/> would fail. Null if it would not.</summary>
    public string? Problem(string name) => ProblemOfPair(CertificateFile(name), KeyFile(name), () => Load(name));

    /// <summary>Why the authority cannot be loaded. Null if it can. Its key need not be here.</summary>
    public string? AuthorityProblem() =>
        ProblemOfPair(AuthorityFile, null, LoadAuthority)
        ?? (HasAuthority ? ProblemOfPair(AuthorityFile, AuthorityKeyFile, () => LoadAuthorityWithKey()) : null);

    private static string? ProblemOfPair(string certificate, string? key, Func<IDisposable> load)
    {
        foreach (string file in key is null ? [certificate] : new[] { certificate, key })
        {
            if (!System.IO.File.Exists(file)) return $"{file} is missing";
        }
        try
        {
            load().Dispose();
            return null;
        }
        catch (Exception damaged) when (damaged is CryptographicException or ArgumentException)
        {
            if (new FileInfo(certificate).Length == 0) return $"{certificate} is empty";
            if (key is null) return $"{certificate} is damaged";
            return new FileInfo(key).Length == 0 ? $"{key} is empty" : $"{certificate} and {key} are damaged or do not belong together";
        }
    }

    /// <summary>Loads the authority with its key.</summary>
    /// <exception cref="FileNotFoundException">The authority or its key is not in this folder.</exception>
    public CertificateAuthority LoadAuthorityWithKey(TimeSpan? leafLife = null) =>
        CertificateAuthority.Load(SystemFile.ReadText(AuthorityFile), SystemFile.ReadText(AuthorityKeyFile), leafLife);

    /// <summary>Creates a new authority. The folder must not have one.</summary>
    public void CreateAuthority(string clusterName, DateTimeOffset now)
    {
        WholeFiles.CreateFolder(Path);
        using CertificateAuthority authority = CertificateAuthority.Create(clusterName, now);
        Write(AuthorityKeyFile, authority.PrivateKeyPem, Private);
        Write(AuthorityFile, authority.CertificatePem, Public);
    }

    /// <summary>
    /// Issues a certificate under <paramref name="name"/>, unless there is a readable one that has
    /// all hosts of the subject and need not be renewed yet.
    /// </summary>
    /// <returns>True if a certificate was issued.</returns>
    public bool Ensure(CertificateAuthority authority, string name, CertificateSubject subject, CertificateUse use, DateTimeOffset now)
    {
        if (Problem(name) is null)
        {
            using X509Certificate2 present = Load(name);
            bool isFromFuture = CertificateLife.IsEarly(present, now) && !authority.IsYoungerThan(now);
            if (!isFromFuture && !CertificateLife.IsDue(present, now) && subject.HostsMissingIn(present).Count == 0) return false;
        }
        Put(name, authority.Issue(subject, use, now));
        return true;
    }

    /// <summary>
    /// Replaces a certificate and its key. If several processes of a machine share the folder, lock
    /// it first (<see cref="DirectoryLock"/>). Otherwise a key could end up beside the certificate
    /// of another process.
    /// </summary>
    public void Put(string name, IssuedCertificate issued)
    {
        WholeFiles.CreateFolder(Path);
        // Write both files completely before the first is renamed. If a crash happens in between, Load finishes the
        // replacement.
        WriteBeside(CertificateFile(name), issued.CertificatePem, Public);
        WriteBeside(KeyFile(name), issued.PrivateKeyPem, Private);
        Finish(KeyFile(name));
        Finish(CertificateFile(name));
    }

    /// <summary>
    /// Stores the authority's certificate, and its key if this machine may issue certificates.
    /// </summary>
    public void PutAuthority(string certificatePem, string? keyPem = null)
    {
        WholeFiles.CreateFolder(Path);
        if (keyPem is not null) Write(AuthorityKeyFile, keyPem, Private);
        Write(AuthorityFile, certificatePem, Public);
    }

    /// <summary>Stores a later certificate of this folder's authority. Returns false, and changes nothing, for any other text.</summary>
    public bool TakeRenewedAuthority(string offeredPem)
    {
        string present = SystemFile.ReadText(AuthorityFile);
        if (!AuthorityRenewal.Renews(offeredPem, present)) return false;

        // The owner may have added further certificates to the file.
        using var offered = X509Certificate2.CreateFromPem(offeredPem);
        Range first = PemEncoding.Find(present).Location;
        PutAuthority(present[..first.Start] + offered.ExportCertificatePem() + present[first.End..]);
        return true;
    }

    /// <summary>Loads a certificate with its key, for TLS.</summary>
    /// <exception cref="CryptographicException">The files are not a certificate and a key, or do
    /// not belong together.</exception>
    public X509Certificate2 Load(string name)
    {
        string certificate = CertificateFile(name), key = SystemFile.ReadText(KeyFile(name));
        // After a crash in the middle of Put, the key is new, but its certificate still has the temporary name.
        return Pair(certificate, key) ?? Pair(certificate + Unfinished, key)
            ?? throw new CryptographicException($"{certificate} is not the certificate of {KeyFile(name)}");
    }

    /// <summary>Null if there is no such certificate, or if it belongs to another key.</summary>
    private static X509Certificate2? Pair(string certificateFile, string key)
    {
        if (!System.IO.File.Exists(certificateFile)) return null;
        try
        {
            return X509Certificate2.CreateFromPem(SystemFile.ReadText(certificateFile), key);
        }
        catch (Exception mismatch) when (mismatch is ArgumentException or CryptographicException)
        {
            return null;
        }
    }

    /// <summary>The authority's certificate without its key.</summary>
    public X509Certificate2 LoadAuthority() => X509Certificate2.CreateFromPem(SystemFile.ReadText(AuthorityFile));

    /// <summary>Writes a file that others must not read, such as a kubeconfig.</summary>
    public string WritePrivate(string name, string text)
    {
        Write(File(name), text, Private);
        return File(name);
    }

    /// <summary>Writes a file that all may read.</summary>
    public void WritePublic(string name, string text) => Write(File(name), text, Public);

    private string File(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Each writer has its own temporary name, because a queen and a command may replace a file at the same time.</summary>
    private static void Write(string file, string text, UnixFileMode mode) => WholeFiles.Write(file, text, mode, isShared: true);

    private static void WriteBeside(string file, string text, UnixFileMode mode) =>
        WholeFiles.Prepare(file + Unfinished, System.Text.Encoding.UTF8.GetBytes(text), mode);

    private static void Finish(string file) => WholeFiles.Rename(file + Unfinished, file);
}
