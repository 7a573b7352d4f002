using System.Globalization;
using System.Text.RegularExpressions;
using Hive.TestKit;

namespace Hive.Network.Tests.Ingresses;

/// <summary>A request and the answer of its pod. Texts have one character for each byte.</summary>
internal sealed partial record Exchange(string Name, string Request, string Answer)
{
    private const string UsualAnswer = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

    public static IReadOnlyList<Exchange> Table { get; } =
    [
        .. File.ReadAllText(Path.Combine(Tool.Repository, "tests/Hive.Network.Tests/Ingresses/Exchanges/exchanges.txt"))
            .Split("\n\n").Skip(1).Select(block => Read(block.Split('\n'))),
    ];

    public string[] Expected { get; init; } = [];

    /// <summary>What the pods send for the first requests that arrive, before they end the connection.</summary>
    public string[] Failures { get; init; } = [];

    /// <summary>Why Hive differs from both peers. Null if it does not.</summary>
    public string? Reason { get; init; }

    [GeneratedRegex(@"\||\\x(..)|\{([0-9]+)\}")]
    private static partial Regex Escape { get; }

    private static Exchange Read(string[] lines)
    {
        IEnumerable<string> After(char sign) =>
            lines.Where(line => line.StartsWith(sign)).Select(line => Escape.Replace(line[2..], Expand));

        return new(lines[0], After('>').Single(), After('<').SingleOrDefault(UsualAnswer))
        {
            Expected = [.. After('=')],
            Failures = [.. After('~')],
            Reason = After('!').SingleOrDefault(),
        };
    }

    private static string Expand(Match escape) => escape.Value[0] switch
    {
        '|' => "\r\n",
        '{' => new string('a', int.Parse(escape.Groups[2].Value, CultureInfo.InvariantCulture)),
        _ => $"{(char)Convert.ToByte(escape.Groups[1].Value, 16)}",
    };
}
