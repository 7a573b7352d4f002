using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Client.Connections;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Configuration;

/// <summary>
/// All certificates of a cluster in one folder. The machine with the authority's key creates them,
/// and they are copied to the other machines.
/// </summary>
internal static class ClusterCertificates
{
    public const string Admin = "admin";

    /// <summary>File name of the key pair that signs service account tokens.</summary>
    public const string ServiceAccounts = "service-accounts";

    /// <summary>A copy of the names from the settings, so that `hive certs` and renewals keep them without asking the store.</summary>
    private const string NamesFile = "queen-names";

    private const CertificateUse QueenUse = CertificateUse.Server | CertificateUse.Client;

    public static CertificateFolder FolderOf(ClusterFile cluster) => new(Path.Combine(cluster.DataFolder, "pki"));

    /// <summary>
    /// The file with the keys that encrypt Secrets in the store. They are the same on every queen.
    /// </summary>
    public static EncryptionKeyFile KeyFileOf(CertificateFolder folder) => new(Path.Combine(folder.Path, EncryptionKeyFile.FileName));

    /// <summary>
    /// Creates the certificates that are missing, damaged, due for renewal, or lack an address of
    /// the cluster file: one for every queen and drone, and the administrator's. Creates the authority
    /// only in a folder without certificates.
    /// </summary>
    /// <exception cref="UsageException">A certificate is missing, and the authority's key is on
    /// another machine.</exception>
    public static CertificateFolder Ensure(ClusterFile cluster, DateTimeOffset now)
    {
        CertificateFolder folder = FolderOf(cluster);
        if (IsUnused(folder)) folder.CreateAuthority(cluster.Name, now);
        if (IsNew(folder)) Found(folder, now);
        CheckAuthority(folder);
        if (folder.HasAuthority)
        {
            Issue(cluster, folder, now);
            return folder;
        }
        string[] missing = [.. cluster.Queens.Select(q => q.Name).Concat(cluster.Drones.Select(d => d.Name)).Append(Admin)
            .Where(name => folder.Problem(name) is not null)];
        if (missing.Length == 0) return folder;
        throw new UsageException(
            $"{folder.Path} has no certificate for {string.Join(", ", missing)}, and no key of the certificate authority (ca.key) to create one: run `hive certs` on the machine with the key, and copy the files here");
    }

    /// <summary>True if the folder holds no certificate and no key of an authority.</summary>
    public static bool IsUnused(CertificateFolder folder) =>
        !Directory.Exists(folder.Path) || (!File.Exists(folder.AuthorityKeyFile) && !Directory.EnumerateFiles(folder.Path, "*.crt").Any());

    /// <summary>True if the folder has an authority, and nothing was issued yet. A user may have put that authority there.</summary>
    private static bool IsNew(CertificateFolder folder) => folder.HasAuthority && !File.Exists(folder.KeyFile(ServiceAccounts))
        && Directory.EnumerateFiles(folder.Path, "*.crt").All(file => file == folder.AuthorityFile);

    /// <exception cref="UsageException">The authority is not fit for a cluster.</exception>
    private static void Found(CertificateFolder folder, DateTimeOffset now)
    {
        string? problem = folder.AuthorityProblem();
        try
        {
            using X509Certificate2 authority = folder.LoadAuthority();
            if (CertificateAuthority.Unfit(authority, now) is { } unfit)
            {
                problem = $"{folder.AuthorityFile} cannot be used, because {unfit}";
            }
        }
        catch (CryptographicException) when (problem is not null)
        {
            // The problem says so already.
        }
        if (problem is not null)
        {
            throw new UsageException($"{problem}. Put another authority there, as PEM and with a key that has no passphrase, "
                + "or delete ca.crt and ca.key to get a new one");
        }
        CreateEncryptionKey(KeyFileOf(folder));
    }

    /// <summary>A lost authority is never created again, because no other machine would trust the new one.</summary>
    /// <exception cref="UsageException">The authority's files cannot be used.</exception>
    public static void CheckAuthority(CertificateFolder folder)
    {
        if (folder.AuthorityProblem() is not { } problem) return;
        throw new UsageException($"{problem}: copy it from another queen or from a backup (drones have ca.crt too). "
            + $"If no copy is left, delete the .crt and .key files in {folder.Path}, run `hive certs`, "
            + "and give every machine its new files");
    }

    /// <exception cref="UsageException">The key that signs the tokens of service accounts cannot be used.</exception>
    public static void CheckAccountsKey(CertificateFolder folder)
    {
        string file = folder.KeyFile(ServiceAccounts);
        if (File.Exists(file) && PemEncoding.TryFind(SystemFile.ReadText(file), out _)) return;
        throw new UsageException($"{file} is missing or damaged: copy {ServiceAccounts}.crt and {ServiceAccounts}.key from another queen "
            + "or from a backup. If no copy is left, delete both, run `hive certs`, copy the new ones to all queens, "
            + "and restart the queens and the pods that use the API");
    }

    /// <summary>
    /// Creates the key with which a new cluster encrypts Secrets. In an older cluster, Secrets stay
    /// unencrypted until `hive encryption rotate`, because all queens must get the key first.
    /// </summary>
    private static void CreateEncryptionKey(EncryptionKeyFile file)
    {
        if (File.Exists(file.Path)) return;
        file.Save(EncryptionKeys.None.With(new EncryptionKey("first", RandomNumberGenerator.GetBytes(EncryptionKey.Bytes)))
            .WritingWith("first"));
    }

    /// <summary>
    /// Renews certificates that are due while the cluster runs. If the authority's or the
    /// administrator's certificate is renewed, the client files are, too.
    /// </summary>
    public static void Renew(ClusterFile cluster, DateTimeOffset now)
    {
        CertificateFolder folder = FolderOf(cluster);
        if (Issue(cluster, folder, now)) WriteClients(cluster, folder);
    }

    /// <summary>
    /// Gives the certificates of all queens in the folder these names from the settings, in place of the earlier ones.
    /// The caller must have locked the folder.
    /// </summary>
    public static void Rename(ClusterFile cluster, IReadOnlyList<string> names, DateTimeOffset now)
    {
        CertificateFolder folder = FolderOf(cluster);
        if (!names.SequenceEqual(NamesOfSettings(folder)))
        {
            using CertificateAuthority authority = folder.LoadAuthorityWithKey(cluster.CertificateLife);
            foreach (QueenEntry queen in cluster.Queens)
            {
                folder.Put(queen.Name, authority.Issue(QueenSubject(cluster, queen, names), QueenUse, now));
            }
            // Last, so that the step is repeated after a crash.
            folder.WritePrivate(NamesFile, string.Join('\n', names));
        }
        Renew(cluster, now);
    }

    /// <summary>The names that the queens' certificates in this folder have from the settings.</summary>
    public static string[] NamesOfSettings(CertificateFolder folder)
    {
        string file = Path.Combine(folder.Path, NamesFile);
        return File.Exists(file) ? [.. SystemFile.ReadLines(file).Select(SettingTable.CertificateNames.ParseEntry).OfType<string>()] : [];
    }

    /// <summary>True if the folder has the key of an authority that Hive must renew now.</summary>
    public static bool IsAuthorityDue(CertificateFolder folder, DateTimeOffset now)
    {
        if (!folder.HasAuthority) return false;
        using X509Certificate2 authority = folder.LoadAuthority();
        return AuthorityRenewal.IsDue(authority, now);
    }

    /// <summary>Signs the authority's key again. Returns false if its certificate already covers the time of a new one.</summary>
    public static bool RenewAuthority(CertificateFolder folder, DateTimeOffset now)
    {
        using CertificateAuthority authority = folder.LoadAuthorityWithKey();
        return folder.TakeRenewedAuthority(authority.Renew(now));
    }

    /// <returns>True if the authority or the administrator has a new certificate.</returns>
    private static bool Issue(ClusterFile cluster, CertificateFolder folder, DateTimeOffset now)
    {
        bool isAuthorityDue = IsAuthorityDue(folder, now);
        if (isAuthorityDue) RenewAuthority(folder, now);

        using CertificateAuthority authority = folder.LoadAuthorityWithKey(cluster.CertificateLife);
        KeepAddressesOfFormerRange(cluster, folder);
        string[] names = NamesOfSettings(folder);
        foreach (QueenEntry queen in cluster.Queens)
        {
            folder.Ensure(authority, queen.Name, QueenSubject(cluster, queen, names), QueenUse, now);
        }
        foreach (DroneEntry drone in cluster.Drones)
        {
            folder.Ensure(authority, drone.Name, DroneSubject(cluster, drone), CertificateUse.Server | CertificateUse.Client, now);
        }
        // Never replace this one, because its key signs service account tokens. A new key would make all of them invalid.
        if (!File.Exists(folder.KeyFile(ServiceAccounts)) && !File.Exists(folder.CertificateFile(ServiceAccounts)))
        {
            folder.Ensure(authority, ServiceAccounts, new CertificateSubject("hive-service-accounts", "", []), CertificateUse.Client, now);
        }
        var admin = new CertificateSubject("hive-admin", CertificateNames.Masters, []);
        bool isAdminRenewed = folder.Ensure(authority, Admin, admin, CertificateUse.Client, now);
        return isAuthorityDue || isAdminRenewed;
    }

    /// <summary>
    /// After <c>serviceRange</c> has moved, pods still call the API at its former address. Only the queens'
    /// certificates record that address here. So each address that new certificates would lack goes
    /// into <see cref="NamesFile"/>.
    /// </summary>
    private static void KeepAddressesOfFormerRange(ClusterFile cluster, CertificateFolder folder)
    {
        IPAddress ofRange = ServiceRange.Kubernetes(cluster.ServiceRanges.Primary);
        string[] names = NamesOfSettings(folder);
        List<string> lost = [];
        foreach (QueenEntry queen in cluster.Queens.Where(queen => folder.Problem(queen.Name) is null))
        {
            using X509Certificate2 present = folder.Load(queen.Name);
            IPAddress[] named =
                [.. present.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(hosts => hosts.EnumerateIPAddresses())];
            if (named.Contains(ofRange)) continue;
            lost.AddRange(named.Select(address => $"{address}").Except(QueenSubject(cluster, queen, names).Hosts));
        }
        if (lost.Count > 0) folder.WritePrivate(NamesFile, string.Join('\n', names.Union(lost)));
    }

    /// <summary>
    /// The names in a drone's certificate: the drone's name and address. Addresses of queens are
    /// left out; loopback may be one of them. Otherwise the drone could pretend to be that queen,
    /// because clients such as kubectl compare only the address.
    /// </summary>
    public static CertificateSubject DroneSubject(ClusterFile cluster, string name, IPAddress address)
    {
        bool isOwn = !IPAddress.IsLoopback(address) && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any)
            && !cluster.Queens.SelectMany(queen => queen.Listens).Any(listen => IPEndPoint.Parse(listen).Address.Equals(address));
        return new(CertificateNames.UserOfNode(name), CertificateNames.Nodes, isOwn ? [name, address.ToString()] : [name]);
    }

    public static CertificateSubject DroneSubject(ClusterFile cluster, DroneEntry drone) =>
        DroneSubject(cluster, drone.Name, IPEndPoint.Parse(drone.Listen).Address);

    /// <summary>Path of the administrator's client profile.</summary>
    public static string ProfileOf(ClusterFile cluster) => Path.Combine(cluster.DataFolder, "client.json");

    /// <summary>Writes kubeconfig and client profile of the administrator. Returns both paths. A store has no kubeconfig.</summary>
    public static (string? Kubeconfig, string Profile) WriteClients(ClusterFile cluster, CertificateFolder folder)
    {
        string profile = ProfileOf(cluster);
        var client = new ClientProfile
        {
            Queens = cluster.StoreOnly ? [] : [.. cluster.Queens.Select(q => $"https://{q.Api}")],
            Etcd = [.. cluster.Queens.Select(q => $"https://{q.Etcd}")],
            AuthorityFile = Path.GetRelativePath(cluster.DataFolder, folder.AuthorityFile),
            CertificateFile = Path.GetRelativePath(cluster.DataFolder, folder.CertificateFile(Admin)),
            KeyFile = Path.GetRelativePath(cluster.DataFolder, folder.KeyFile(Admin)),
        };
        var data = new CertificateFolder(cluster.DataFolder);
        data.WritePublic(Path.GetFileName(profile), client.ToJson() + "\n");
        if (cluster.StoreOnly) return (null, profile);
        // One context for each queen, because kubectl supports only one server per context. The first one is the current one.
        string text = Kubeconfig.Write([.. Contexts(cluster)], "hive-admin", ClientProfile.Load(profile));
        string kubeconfig = data.WritePrivate("kubeconfig", text);
        return (kubeconfig, profile);
    }

    public static CertificateSubject QueenSubject(ClusterFile cluster, QueenEntry queen) => new(
        CertificateNames.QueenPrefix + queen.Name, CertificateNames.Queens,
        [
            .. new SortedSet<string>([Host(queen.Home), Host(queen.Etcd), Host(queen.Peer), Host(cluster.ApiAddress ?? queen.Home)],
                StringComparer.Ordinal),
            .. Loopback([Host(queen.Home)]), queen.Name, "localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc",
            ApiNameIn(ClusterDomains.Usual), ServiceRange.Kubernetes(cluster.ServiceRanges.Primary).ToString(),
            .. cluster.NamesOf(queen).Where(name => name != queen.Name && name != "localhost"),
        ]);

    /// <summary>The full name of the Service <c>kubernetes</c>.</summary>
    public static string ApiNameIn(string domain) => "kubernetes.default.svc." + domain;

    private static CertificateSubject QueenSubject(ClusterFile cluster, QueenEntry queen, IEnumerable<string> further)
    {
        CertificateSubject subject = QueenSubject(cluster, queen);
        return subject with { Hosts = [.. subject.Hosts.Union(further, StringComparer.OrdinalIgnoreCase)] };
    }

    private static IEnumerable<(string Context, string Server)> Contexts(ClusterFile cluster)
    {
        // With this machine's own queen, kubectl does not depend on any one other machine.
        QueenEntry? own = cluster.Queens.FirstOrDefault(queen => ListenAddresses.IsOwn(IPEndPoint.Parse(queen.Home).Address));
        yield return (cluster.Name, $"https://{cluster.ApiAddress ?? (own ?? cluster.Queens[0]).Api}");
        foreach (QueenEntry queen in cluster.Queens) yield return ($"{cluster.Name}-{queen.Name}", $"https://{queen.Api}");
    }

    private static string Host(string address) => IPEndPoint.Parse(address).Address.ToString();

    private static string[] Loopback(IReadOnlyList<string> present) => present.Contains("127.0.0.1") ? [] : ["127.0.0.1"];
}
