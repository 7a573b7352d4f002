using System.Security.Cryptography;
using Hive.Api.Admission;
using Hive.Api.Authentication;
using Hive.Configuration;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Transfer;

namespace Hive.Backups.Restores;

/// <summary>Fits a snapshot, which has no keys, to the keys that its new cluster has.</summary>
internal static class RestoredKeys
{
    /// <summary>Creates the keys that are missing, and gives Secrets tokens that the new cluster accepts.</summary>
    public static void Ensure(ClusterFile cluster, RestoredState state, DateTimeOffset now, IReporter reporter)
    {
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        string keyFile = folder.KeyFile(ClusterCertificates.ServiceAccounts);
        bool lacksAuthority = ClusterCertificates.IsUnused(folder), lacksKey = !File.Exists(keyFile);
        ClusterCertificates.Ensure(cluster, now);
        ClusterCertificates.CheckAccountsKey(folder);
        if (lacksAuthority)
        {
            reporter.Warn($"{folder.Path} had no ca.crt and ca.key, so the cluster has a new authority. "
                + "Users need new certificates, and other machines must join again");
        }
        if (lacksKey) reporter.Warn($"{keyFile} was missing, so all earlier tokens of service accounts are invalid");

        using var key = ECDsa.Create();
        key.ImportFromPem(SystemFile.ReadText(keyFile));
        var tokens = ServiceAccountTokens.OfCluster(key);
        string authority = SystemFile.ReadText(folder.AuthorityFile);
        var issuer = new TokenSecrets(tokens, () => authority);
        SavedState saved = state.Present;
        foreach (Secret secret in saved.All<Secret>())
        {
            if (issuer.Renew(secret, name => saved.Find<ServiceAccount>(secret.Namespace, name), Time.From(now)) is not { } fresh) continue;
            if (HaveSameKeys(secret, fresh)) continue;
            state.Put(fresh);
            reporter.Warn($"the Secret {secret.Namespace}/{secret.Name} has a new token; give it to the clients that have the old one");
        }
    }

    /// <summary>The header of a token names the key that has signed it.</summary>
    private static bool HaveSameKeys(Secret one, Secret other)
    {
        static string TextOf(Secret secret, string entry) => secret.Data.TryGetValue(entry, out Bytes value) ? value.ToString() : "";
        static string HeaderOf(Secret secret) => TextOf(secret, "token").Split('.')[0];

        return HeaderOf(one) == HeaderOf(other) && AuthorityRenewal.AreOfOneAuthority(TextOf(one, "ca.crt"), TextOf(other, "ca.crt"));
    }
}
