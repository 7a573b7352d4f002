namespace Hive.Objects;

/// <summary>A rule of an HTTPRoute.</summary>
/// <param name="Matches">At least one.</param>
public sealed record HttpRule(IReadOnlyList<HttpMatch> Matches)
{
    /// <summary>If set, the rule keeps its requests and answers them with 500, because it may ask for protection.</summary>
    public GatewayProblem? Problem { get; init; }

    public IReadOnlyList<HttpBackend> Backends { get; init; } = [];

    public IReadOnlyList<HeaderEdit> RequestHeaders { get; init; } = [];

    public IReadOnlyList<HeaderEdit> ResponseHeaders { get; init; } = [];

    public UrlEdit? Redirect { get; init; }

    public UrlEdit? Rewrite { get; init; }

    /// <summary>Bounds the whole exchange. Null leaves the default for silence in force, and zero lifts that too.</summary>
    public TimeSpan? Timeout { get; init; }
}

/// <summary>The conditions that a request must all meet.</summary>
/// <param name="Path">Percent-encoded. A prefix has no slash at the end.</param>
public sealed record HttpMatch(string Path, bool IsExact)
{
    /// <summary>If set, the path was not understood, and all paths with this start match.</summary>
    public string? ClosedStart { get; init; }

    /// <summary>True if all other routes of the host come first.</summary>
    public bool IsFallback { get; init; }

    public string? Method { get; init; }

    /// <summary>A null value was not understood, and matches any value.</summary>
    public IReadOnlyList<(string Name, string? Value)> Headers { get; init; } = [];

    /// <inheritdoc cref="Headers"/>
    public IReadOnlyList<(string Name, string? Value)> Parameters { get; init; } = [];
}

/// <param name="Problem">If set, this backend's share of the requests gets 500.</param>
public sealed record HttpBackend(string Namespace, string Service, int Port, int Weight, GatewayProblem? Problem)
{
    public IngressBackend AsIngressBackend() => new() { Service = new() { Name = Service, Port = new() { Number = Port } } };
}

/// <param name="Value">Null removes the header.</param>
public sealed record HeaderEdit(string Name, string? Value, bool Appends);

/// <summary>The parts of an address that a redirect or a rewrite replaces. A null part stays.</summary>
public sealed record UrlEdit(string? Scheme, string? Host, int? Port, string? Path, bool ReplacesPrefix, int Code);
