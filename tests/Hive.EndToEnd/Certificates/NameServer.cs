using Hive.TestKit;

namespace Hive.EndToEnd.Certificates;

/// <summary>BIND with the zone <c>shop.test</c>, which takes signed updates. It asks no other server.</summary>
internal static class NameServer
{
    public const string Address = "127.0.0.1", KeyName = "lego", Key = "c2VjcmV0LWZvci11cGRhdGVzLW9mLXRoZS16b25lLTAx";

    public static Running Start(string folder, IEnumerable<(string Host, string Address)> hosts)
    {
        File.WriteAllText($"{folder}/zone", $"""
            $TTL 1
            @ SOA ns admin 1 60 60 60 1
            @ NS ns
            ns A {Address}
            {string.Join('\n', hosts.Select(one => $"{one.Host}. A {one.Address}"))}

            """);
        File.WriteAllText($"{folder}/named.conf", $$"""
            options { directory "{{folder}}"; listen-on { {{Address}}; }; listen-on-v6 { none; }; recursion no; notify no;
              dnssec-validation no; pid-file none; session-keyfile none; };
            controls { };
            key {{KeyName}} { algorithm hmac-sha256; secret "{{Key}}"; };
            zone "shop.test" { type primary; file "zone"; allow-update { key {{KeyName}}; }; };
            """);
        return new Running(Tool.Start("named", ["-g", "-n", "1", "-c", $"{folder}/named.conf"]));
    }

    /// <summary>Starts a queen that resolves names by this server alone, and uses no proxy.</summary>
    public static void StartQueen(TestCluster cluster, string queen)
    {
        string file = $"{cluster.Folder}/{queen}.resolv.conf";
        File.WriteAllText(file, $"nameserver {Address}\n");
        cluster.Start(queen, ["unshare", "--mount", "sh", "-c", "mount --bind \"$0\" /etc/resolv.conf && NO_PROXY='*' exec \"$@\"", file,
            cluster.Program, "queen", "--cluster", $"{cluster.Folder}/cluster.json", "--name", queen]);
    }
}
