namespace Hive.Api.Tunnels;

/// <summary>The target in a proxy path: <c>NAME</c>, <c>NAME:PORT</c> or <c>SCHEME:NAME:PORT</c>.</summary>
/// <param name="Scheme">http or https.</param>
/// <param name="Port">Empty if not specified.</param>
public sealed record ProxyName(string Scheme, string Name, string Port)
{
    /// <summary>Null if the text has another form.</summary>
    public static ProxyName? TryParse(string text)
    {
        ProxyName? name = text.Split(':') switch
        {
            [var only] => new("http", only, ""),
            [var named, var port] => new("http", named, port),
            ["", var named, var port] => new("http", named, port),
            [("http" or "https") and var scheme, var named, var port] => new(scheme, named, port),
            _ => null,
        };
        return name is { Name.Length: > 0 } ? name : null;
    }
}
