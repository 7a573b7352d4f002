using System.CommandLine;
using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Platform.Certificates;

namespace Hive.Context;

/// <summary>Chooses the cluster and the user of a command from options, variables and the usual files.</summary>
internal static class ClusterChoice
{
    public static readonly Option<string?> Profile = new("--profile")
    {
        Description =
            "Client profile (default: $HIVE_PROFILE, or client.json in .hive/cluster, .hive/dev, .hive/demo, .hive/larve, ~/.hive "
            + "or /var/lib/hive)",
        Recursive = true,
    };

    public static readonly Option<string?> Kubeconfig = new("--kubeconfig")
    {
        Description = "Kubeconfig to use instead of a client profile (default: $KUBECONFIG, unless the profile is of another cluster; "
            + "~/.kube/config if there is no profile)",
        Recursive = true,
    };

    public static readonly Option<string?> Context = new("--context") { Description = "Context of the kubeconfig", Recursive = true };

    /// <summary>True if an option names the cluster.</summary>
    public static bool IsGiven(ParseResult parsed) =>
        (parsed.GetValue(Profile) ?? parsed.GetValue(Kubeconfig) ?? parsed.GetValue(Context)) is not null;

    /// <exception cref="UsageException">Nothing names a cluster, or a file is wrong.</exception>
    /// <exception cref="ClientProfileException">The profile is wrong.</exception>
    public static Connection Of(ParseResult parsed)
    {
        string? kubeconfig = parsed.GetValue(Kubeconfig), context = parsed.GetValue(Context), given = parsed.GetValue(Profile);
        bool wantsKubeconfig = (kubeconfig ?? context) is not null;
        if (given is not null && wantsKubeconfig) throw new UsageException("--profile cannot be combined with --kubeconfig or --context");
        given ??= Variable("HIVE_PROFILE");
        if (given is not null && !wantsKubeconfig) return Load(given);
        string? usual = given ?? UsualProfiles.Find(), listed = Variable("KUBECONFIG");
        if (kubeconfig is not null && !File.Exists(kubeconfig)) throw new UsageException($"the kubeconfig {kubeconfig} does not exist");
        string[] files = kubeconfig is not null ? [kubeconfig]
            : [.. (listed ?? Path.Combine(UsualProfiles.Home, ".kube/config")).Split(':').Where(File.Exists)];
        if (usual is not null && !wantsKubeconfig)
        {
            return listed is null || files.Length == 0 ? Load(usual) : PreferSameCluster(files, usual);
        }
        if (files.Length > 0) return Complete(new KubeconfigReader(files).Open(context), usual);
        if (!wantsKubeconfig && UsualProfiles.NeedsRoot())
        {
            throw new UsageException($"{InstalledPaths.StateFolder} needs root. Run this command with sudo, "
                + "or get access of your own with `sudo hive kubeconfig`");
        }
        throw new UsageException(wantsKubeconfig
            ? "there is no kubeconfig in $KUBECONFIG or ~/.kube/config; name one with --kubeconfig FILE"
            : $"no client profile found (searched in $HIVE_PROFILE, {string.Join(", ", UsualProfiles.Places)}), and no kubeconfig; "
                + "start a cluster with `hive up` or `hive dev`, or choose one with --profile FILE or --kubeconfig FILE");
    }

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    private static Connection Load(string file) => new(ClientProfile.Load(file), file);

    /// <summary>$KUBECONFIG is often set for other programs, so it does not lead a command away from this machine's cluster.</summary>
    private static Connection PreferSameCluster(string[] files, string usual)
    {
        string reason = "it names another cluster; --context NAME or --kubeconfig FILE chooses that one";
        try
        {
            Connection named = new KubeconfigReader(files).Open(null);
            if (SameCluster(named, usual) is { } known) return Joined(named, known);
        }
        catch (Exception unusable) when (unusable is UsageException or IOException or UnauthorizedAccessException)
        {
            reason = unusable.Message;
        }
        Console.Error.WriteLine($"hive: using {usual} and not $KUBECONFIG: {reason}");
        return Load(usual);
    }

    /// <summary>A kubeconfig lacks the addresses of the etcd API. A profile of the same cluster has them.</summary>
    private static Connection Complete(Connection named, string? usual)
    {
        string beside = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(named.File))!, "client.json");
        return (SameCluster(named, beside) ?? SameCluster(named, usual)) is { } known ? Joined(named, known) : named;
    }

    private static Connection Joined(Connection named, Connection known) => named with
    {
        Profile = named.Profile with { Queens = [.. QueensOf(named.Profile, known.Profile)], Etcd = known.Profile.Etcd },
        File = known.File,
    };

    /// <summary>A profile without any of the named queens may be that of the original of a restored cluster.</summary>
    private static IEnumerable<string> QueensOf(ClientProfile named, ClientProfile known) =>
        named.Queens.Intersect(known.Queens).Any() ? named.Queens.Union(known.Queens) : named.Queens;

    /// <summary>Null if the profile has another authority, or if this user cannot read it.</summary>
    private static Connection? SameCluster(Connection named, string? profileFile)
    {
        if (!File.Exists(profileFile)) return null;
        try
        {
            Connection known = Load(profileFile);
            if (known.Profile.ReadAuthority() is not { } ofKnown || named.Profile.ReadAuthority() is not { } ofNamed) return null;

            // A kubeconfig may have the CA's certificate from before a renewal.
            return ofKnown.Trim() == ofNamed.Trim() || AuthorityRenewal.AreOfOneAuthority(ofKnown, ofNamed) ? known : null;
        }
        catch (Exception unreadable) when (unreadable is ClientProfileException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
