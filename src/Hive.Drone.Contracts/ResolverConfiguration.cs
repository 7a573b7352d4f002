using System.Collections.Immutable;

namespace Hive.Drone.Contracts;

/// <summary>The content of a resolv.conf file (resolv.conf(5)). Pure.</summary>
public sealed record ResolverConfiguration(ImmutableArray<string> Servers, ImmutableArray<string> Searches, ImmutableArray<string> Options)
{
    public static readonly ResolverConfiguration Empty = new([], [], []);

    public static ResolverConfiguration Read(string text)
    {
        ResolverConfiguration read = Empty;
        foreach (string line in text.Split('\n'))
        {
            string[] words = line.Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
            read = words switch
            {
                ["nameserver", var server, ..] => read with { Servers = read.Servers.Add(server) },
                // The last of these lines wins. systemd-resolved writes "." for no domain, with which some versions of musl fail.
                ["search" or "domain", .. var domains] => read with { Searches = [.. domains.Where(domain => domain != ".")] },
                ["options", .. var options] => read with { Options = read.Options.AddRange(options) },
                _ => read,
            };
        }
        return read;
    }

    public override string ToString()
    {
        IEnumerable<string> lines = Servers.Select(s => $"nameserver {s}");
        if (!Searches.IsEmpty) lines = lines.Append("search " + string.Join(' ', Searches));
        if (!Options.IsEmpty) lines = lines.Append("options " + string.Join(' ', Options));
        return string.Join('\n', lines) + "\n";
    }
}
