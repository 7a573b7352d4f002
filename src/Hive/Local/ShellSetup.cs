using System.Runtime.CompilerServices;
using Hive.Configuration;

namespace Hive.Local;

/// <summary>
/// Prepares another terminal for a local cluster. It writes a file for the shell that sets the PATH
/// and the variables of <c>hive</c>, kubectl and etcdctl, and prints commands to try.
/// </summary>
internal static class ShellSetup
{
    private const string FileName = "env";

    /// <summary>Writes the file. Returns the lines to print, which name only programs that this machine has.</summary>
    public static string Prepare(ClusterFile cluster)
    {
        string file = Path.Combine(cluster.DataFolder, FileName);
        File.WriteAllLines(file, [.. Program(), .. Clients(cluster)]);
        List<string> lines = [$". {ShellWord.Quote(file)}", "hive status", "hive get pods -A", "hive kv put greeting hello", "hive ui"];
        if (cluster.StoreOnly) lines.RemoveAll(line => line is "hive get pods -A" or "hive ui");
        else if (IsOnPath("kubectl")) lines.Add("kubectl get nodes,pods,services -A -o wide");
        if (IsOnPath("etcdctl")) lines.Add("etcdctl endpoint status -w table");
        return $"\nTry, in another terminal:\n{string.Concat(lines.Select(line => $"  {line}\n"))}";
    }

    private static IEnumerable<string> Program()
    {
        // A managed build finds a runtime outside the usual folders only by this variable.
        if (RuntimeFeature.IsDynamicCodeSupported && Environment.GetEnvironmentVariable("DOTNET_ROOT") is { Length: > 0 } runtime)
        {
            yield return $"export DOTNET_ROOT={ShellWord.Quote(runtime)}";
        }
        System.Diagnostics.ProcessStartInfo start = HiveProgram.Again([]);
        yield return Path.GetFileName(start.FileName) == "hive"
            ? $"export PATH={ShellWord.Quote(Path.GetDirectoryName(start.FileName)!)}:\"$PATH\""
            : $"hive() {{ {ShellCommand.OfArguments(start.ArgumentList.Prepend(start.FileName))} \"$@\"; }}";
    }

    private static IEnumerable<string> Clients(ClusterFile cluster)
    {
        Platform.Certificates.CertificateFolder pki = ClusterCertificates.FolderOf(cluster);
        (string Name, string Value)[] variables =
        [
            ("HIVE_PROFILE", ClusterCertificates.ProfileOf(cluster)),
            ("KUBECONFIG", Path.Combine(cluster.DataFolder, "kubeconfig")),
            ("ETCDCTL_API", "3"),
            ("ETCDCTL_ENDPOINTS", string.Join(',', cluster.Queens.Select(queen => $"https://{queen.Etcd}"))),
            ("ETCDCTL_CACERT", pki.AuthorityFile),
            ("ETCDCTL_CERT", pki.CertificateFile(ClusterCertificates.Admin)),
            ("ETCDCTL_KEY", pki.KeyFile(ClusterCertificates.Admin)),
        ];
        return variables.Where(variable => !cluster.StoreOnly || variable.Name != "KUBECONFIG")
            .Select(variable => ShellCommand.Of($"export {variable.Name}={variable.Value}").ToString());
    }

    private static bool IsOnPath(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(folder => File.Exists(Path.Combine(folder, program)));
}
