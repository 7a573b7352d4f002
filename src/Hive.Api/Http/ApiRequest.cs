using System.Net;
using Hive.Api.Callers;
using Hive.Api.Documents;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Queues;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Store;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Http;

/// <summary>One request with its caller and its data.</summary>
public sealed class ApiRequest(HttpContext http, string path, ApiLimits limits, CancellationToken cancellation)
{
    /// <summary>Maximum length of a warning, because clients limit the size of headers.</summary>
    private const int LongestWarning = 512;

    public const string BeforeNamespace = "rights in a namespace do not reach back before its creation";

    private string? _auditId;
    private RequestAccount? _account;
    private long _reserved;

    public HttpContext Http { get; } = http;

    public ApiLimits Limits { get; } = limits;

    /// <summary>The unescaped path, without a slash at the end (except for "/").</summary>
    public string Path { get; } = path;

    /// <summary>The parts of a path under /api or /apis. Null for other paths.</summary>
    public RequestTarget? Target { get; } = RequestTarget.Parse(path);

    public QueryParameters Query { get; } = new(http.Request.Query);

    /// <summary>The user with whose permissions the request is executed.</summary>
    public Caller User { get; set; } = Caller.Anonymous;

    /// <summary>
    /// The authenticated caller, if the request is executed as another user. Null until this is
    /// known.
    /// </summary>
    public Caller? Authenticated { get; set; }

    /// <summary>Set for a step of an operation, which must have no effect in another term.</summary>
    public Term? Term { get; set; }

    /// <summary>Name and revision of the object in the response. Empty if there is none.</summary>
    public (string Name, string Revision) Answered { get; set; } = ("", "");

    /// <summary>Annotations from admission for the audit log.</summary>
    public SortedDictionary<string, string> Annotations { get; } = new(StringComparer.Ordinal);

    /// <summary>The request body. Empty until it is read.</summary>
    public ReadOnlyMemory<byte> Body { get; private set; }

    /// <summary>The decoded document of the body. Null for a patch or without a body.</summary>
    public TypedDocument? Submitted { get; set; }

    /// <summary>Makes the document of the response. Null if there is none.</summary>
    public Func<TypedDocument>? AnsweredDocument { get; set; }

    /// <summary>The error of a refused request. Null if it was not refused.</summary>
    public StatusError? Refused { get; private set; }

    /// <summary>The result of authorization. Null until it is known.</summary>
    public AccessVerdict? Verdict { get; set; }

    /// <summary>The audit policy's decision. Null until it is known.</summary>
    public AuditDecision? Audit { get; set; }

    /// <summary>Identifies the request in all of its audit records.</summary>
    public string AuditId => _auditId ??= Guid.NewGuid().ToString();

    /// <summary>The request's slot. Null for health checks, which are always answered.</summary>
    internal RequestPlace? Place { get; set; }

    /// <summary>The budget for large bodies. Null: there is no limit.</summary>
    internal BodyBudget? Bodies { get; init; }

    /// <summary>The row of the path. Null below /api and /apis, and for a path that is not served.</summary>
    internal Route? Route { get; set; }

    /// <summary>The object that the request names, if its route has one. An endpoint sees it only if the caller may read it.</summary>
    internal RouteSubject? Subject { get; set; }

    /// <summary>The turn and the budget. Only an allowed request has them.</summary>
    internal RequestAccount Account
    {
        get => _account ?? throw new InvalidOperationException("the request was not allowed yet");
        set => _account = value;
    }

    /// <summary>The limits of a body in YAML.</summary>
    internal YamlBounds YamlBounds => new(Math.Min(Limits.YamlNodes, Account.MostValues), ObjectLimits.Depth, Limits.BodyBytes);

    private string BodyOwner => Account.IsMetered ? User.Tenant : "";

    /// <summary>The access that authorization checked. Null until it is known.</summary>
    public AccessRequest? Access { get; set; }

    /// <summary>The copy of the cluster that the request addresses. Null for the cluster itself.</summary>
    public ClusterCopy? Copy { get; init; }

    /// <summary>Cancelled when the client disconnects. A stream also ends with the server and with its permit.</summary>
    public CancellationToken Cancellation { get; } = cancellation;

    /// <summary>Decides when <see cref="Cancellation"/> is cancelled.</summary>
    internal RequestLifetime? Lifetime { get; init; }

    /// <summary>The permissions that the caller needs to impersonate <see cref="User"/>.</summary>
    internal IReadOnlyList<AccessRequest> Assumed { get; set; } = [];

    /// <summary>The revision of this queen's store before the request was authenticated.</summary>
    internal Revision JudgedAt { get; init; }

    /// <summary>Null until the request is allowed.</summary>
    internal IPermit? Permit { get; set; }

    public string Accept => Http.Request.Headers.Accept.ToString();

    public bool IsSecure => Http.Request.IsHttps;

    public bool IsLoopback => Http.Connection.RemoteIpAddress is { } address && IPAddress.IsLoopback(address);

    /// <summary>The user agent up to the first slash, which is the default field manager.</summary>
    public string FieldManager
    {
        get
        {
            string asked = Query.Text("fieldManager");
            if (asked.Length > 0) return asked;
            string agent = Http.Request.Headers.UserAgent.ToString();
            int end = agent.IndexOfAny(['/', ' ']);
            string first = end < 0 ? agent : agent[..end];
            return first.Length == 0 ? "unknown" : first;
        }
    }

    /// <summary>The author of this request's writes. With impersonation, it names both users.</summary>
    public Author Author => Author.Of(IsImpersonated ? $"{Authenticated!.Name} as {User.Name}" : User.Name, FieldManager, ChangeId);

    /// <summary>Both hive and kubectl send one id with all requests of a command.</summary>
    private string ChangeId => Http.Request.Headers["Hive-Change"] is [{ } own] ? own : Http.Request.Headers["Kubectl-Session"].ToString();

    private bool IsImpersonated => Term is null && Authenticated is { } caller && caller.Name != User.Name;

    public bool IsMethod(string method) => string.Equals(Http.Request.Method, method, StringComparison.OrdinalIgnoreCase);

    public async ValueTask<Outcome<byte[]>> ReadBodyAsync()
    {
        int most = User.IsAuthenticated ? Limits.BodyBytes : Limits.AnonymousBodyBytes;
        // A slow client must not hold a turn.
        Account.Dispose();
        Outcome<byte[]> read = await RequestBody.ReadAsync(Http, most, Limits.BodyTimeout, TryReserve, Cancellation);
        if (read.Error is not null) return read;
        if (await Account.AdmitBodyAsync(read.Value) is { } refused) return refused;
        Body = read.Value;
        return read;
    }

    /// <summary>Gives back the turn and the room of the body.</summary>
    internal void Release()
    {
        _account?.Dispose();
        if (_reserved > 0) Bodies?.Release(BodyOwner, _reserved);
    }

    private bool TryReserve(long bytes)
    {
        if (Bodies is null || bytes <= Math.Max(_reserved, Limits.AnonymousBodyBytes)) return true;
        if (!Bodies.TryGrow(BodyOwner, _reserved, bytes)) return false;
        _reserved = bytes;
        return true;
    }

    /// <summary>
    /// Called before the request becomes a watch, a followed log or a session. It then counts as a
    /// stream of its caller. False if the caller has too many streams; the client then gets
    /// <see cref="StatusErrors.Overloaded"/>.
    /// </summary>
    public bool TryBecomeStream()
    {
        if (Place?.TryBecomeStream() == false) return false;
        Account.Dispose();
        Lifetime?.EndWithServer();
        EndWhenRevoked();
        return true;
    }

    /// <summary>Cancels the request as soon as its caller loses the right to make it. For requests that may last long.</summary>
    public void EndWhenRevoked() => Lifetime?.EndWith(Permit);

    /// <summary>Null if the caller may read the state at this revision.</summary>
    public StatusError? CheckPast(long revision)
    {
        // A branch has revisions of its own, and no past.
        if (Copy is { IsHistory: false } || Permit?.OldestRevision() is not { } oldest || revision >= oldest) return null;
        return StatusErrors.Expired($"too old resource version: {revision} ({oldest}); {BeforeNamespace}");
    }

    /// <summary>Adds a warning for the user. kubectl prints it.</summary>
    public void Warn(string text)
    {
        // The text may contain data from the client, but a header allows only printable ASCII.
        string printable = string.Concat(text.Select(letter => letter is >= ' ' and <= '~' ? letter : '?'));
        if (printable.Length > LongestWarning) printable = printable[..LongestWarning] + "...";
        string quoted = printable.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
        Http.Response.Headers.Append("Warning", $"299 - \"{quoted}\"");
    }

    public ValueTask RefuseAsync(StatusError error)
    {
        Refused = error;
        return ResponseWriting.WriteErrorAsync(Http, error, Limits);
    }

    /// <summary>Sends a Kubernetes document. Formats it with line breaks for users.</summary>
    public ValueTask AnswerJsonAsync(int code, ReadOnlyMemory<byte> json) =>
        ResponseWriting.WriteJsonAsync(Http, code, json, WireFormat.Json, Limits);

    /// <summary>
    /// Sends an answer of Hive's own endpoints as one line, which is easy to read and to search.
    /// </summary>
    public ValueTask AnswerLineAsync<T>(int code, T answer) =>
        ResponseWriting.WriteAsync(Http, code, (byte[])[.. EndpointJson.Write(answer), (byte)'\n'], MediaTypes.Json, Limits);
}
