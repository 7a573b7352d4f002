using System.Net;
using System.Text.Json;
using Hive.Platform;

namespace Hive.Configuration;

/// <summary>Reads and checks a cluster file.</summary>
internal static class ClusterFileReader
{
    /// <exception cref="UsageException">The file cannot be read or is invalid. The message names the
    /// field and its allowed values.</exception>
    /// <param name="warn">Receives the mistakes that earlier releases have accepted.</param>
    /// <param name="isFounded">True if the cluster exists although this machine has none of its files yet.</param>
    /// <param name="lookUp">Returns the addresses of a host name. Default: the machine's resolver.</param>
    public static ClusterFile Load(string file, Action<string> warn, bool isFounded = false, Func<string, IPAddress[]>? lookUp = null)
    {
        ClusterFile cluster;
        ClusterFileSyntax syntax;
        try
        {
            UserText read = UserFile.Read(file);
            string text = read.Text;
            if (text.AsSpan().IsWhiteSpace()) throw new UsageException($"{file} is empty; it needs at least a name and one queen");
            syntax = new ClusterFileSyntax(file, read);
            cluster = JsonSerializer.Deserialize(text, ClusterFileJson.Default.ClusterFile)!;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException or InvalidOperationException)
        {
            throw new UsageException($"cannot read the cluster file {file}: {(failure as UserFileException)?.Reason ?? failure.Message}");
        }
        var names = new HostNames(lookUp ?? HostNames.OfMachine);
        cluster = names.Resolve(cluster with
        {
            Folder = Path.GetDirectoryName(Path.GetFullPath(file)) ?? "/",
            Names = names,
            Queens = cluster.Queens ?? [],
            Drones = [.. (cluster.Drones ?? []).Select(drone => drone with { Labels = drone.Labels ?? new(StringComparer.Ordinal) })],
        });
        if ((names.Problem ?? ClusterFileRules.Problem(cluster)) is { } problem) throw new UsageException(syntax.Locate(problem));
        bool isNew = !isFounded && !File.Exists(ClusterCertificates.FolderOf(cluster).AuthorityFile);
        if (isNew && FoundingRules.Refusal(cluster) is { } refusal) throw new UsageException(syntax.Locate(refusal));
        foreach (string mistake in syntax.Ignored.Concat(FoundingRules.Broken(cluster).Select(syntax.Locate))) warn(mistake);
        return cluster;
    }
}
