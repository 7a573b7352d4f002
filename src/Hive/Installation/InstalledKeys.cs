using System.Security.Cryptography.X509Certificates;
using Hive.Configuration;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Primitives;

namespace Hive.Installation;

/// <summary>Decides which certificates and keys an installation copies. A queen that has run must lose none that it needs.</summary>
internal static class InstalledKeys
{
    /// <summary>Changes nothing.</summary>
    /// <exception cref="UsageException">The files belong to another cluster than the installed queen.</exception>
    public static string[] FilesToCopy(CertificateFolder given, CertificateFolder installed, DateTimeOffset now)
    {
        if (given.Path == installed.Path || !Directory.Exists(given.Path)) return [];
        if (HasRunQueen(installed) && !IsSameCluster(given, installed))
        {
            throw new UsageException($"{given.Path} has other keys than the cluster of this machine, which would lose its own. "
                + $"To change this cluster, edit {InstalledPaths.ClusterFile}, and run "
                + $"{ShellCommand.Cite($"hive certs --cluster {InstalledPaths.ClusterFile}")} and `hive install`. "
                + "To replace it, first delete it with all its data by `hive uninstall --purge`");
        }
        return [.. Directory.EnumerateFiles(given.Path).Where(file => !IsOutdated(Path.GetFileName(file), given, installed, now))];
    }

    private static bool HasRunQueen(CertificateFolder installed) => Directory.Exists(installed.Path)
        && Directory.EnumerateDirectories(Path.GetDirectoryName(installed.Path)!)
            .Any(member => Directory.Exists(Path.Combine(member, "snapshots")));

    /// <summary>Only intact files are compared, so that an installation can mend a damaged one.</summary>
    private static bool IsSameCluster(CertificateFolder given, CertificateFolder installed)
    {
        const string Accounts = ClusterCertificates.ServiceAccounts;
        if (installed.Problem(Accounts) is null && Differ(given.KeyFile(Accounts), installed.KeyFile(Accounts))) return false;
        if (installed.AuthorityProblem() is not null) return true;
        // A renewed authority has another certificate, but the same key.
        if (given.HasAuthority && installed.HasAuthority) return !Differ(given.AuthorityKeyFile, installed.AuthorityKeyFile);
        if (!File.Exists(given.AuthorityFile)) return true;
        return AuthorityRenewal.AreOfOneAuthority(SystemFile.ReadText(given.AuthorityFile), SystemFile.ReadText(installed.AuthorityFile));
    }

    private static bool Differ(string given, string installed) =>
        File.Exists(given) && SystemFile.ReadText(given).Trim() != SystemFile.ReadText(installed).Trim();

    /// <summary>The members change these files while they run, and the folder of the first installation does not follow.</summary>
    private static bool IsOutdated(string name, CertificateFolder given, CertificateFolder installed, DateTimeOffset now)
    {
        if (!File.Exists(Path.Combine(installed.Path, name))) return false;
        if (name == EncryptionKeyFile.FileName) return HasRunQueen(installed) && KeysOf(installed).Except(KeysOf(given)).Any();
        if (Path.GetExtension(name) is ".founded" or ".members") return true;
        string pair = Path.GetFileNameWithoutExtension(name);
        if (given.Problem(pair) is not null) return given.Has(pair) && installed.Problem(pair) is null;
        using X509Certificate2 certificate = given.Load(pair);
        return certificate.NotAfter < now && installed.Problem(pair) is null;
    }

    /// <summary>A damaged file stands for one unknown key, so that it is never replaced unseen.</summary>
    private static IEnumerable<string> KeysOf(CertificateFolder folder)
    {
        EncryptionKeys keys = EncryptionKeys.Parse(SystemFile.ReadText(ClusterCertificates.KeyFileOf(folder).Path), out string? problem);
        return problem is null ? keys.All.Select(key => $"{key.Name} {key.Base64}") : [folder.Path];
    }
}
