using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Tests.Acme;

/// <summary>An ACME server with what Debian's pebble lacks: hints, limits and lost answers. Its second port plays a node.</summary>
internal sealed class MockAuthority(TimeProvider clock) : IAsyncDisposable
{
    /// <summary>The example of RFC 9773, whose issuer and serial number all certificates here have.</summary>
    public const string HintId = "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE";

    private readonly ConcurrentDictionary<int, string> _chains = [];
    private readonly ConcurrentDictionary<int, bool> _tried = [];
    private readonly Lock _gate = new();
    private WebApplication _server = null!;

    public string Url => _server.Urls.First();

    public int NodePort => new Uri(_server.Urls.Last()).Port;

    public ConcurrentQueue<string> Paths { get; } = [];

    public ConcurrentQueue<JsonNode> Orders { get; } = [];

    /// <summary>Gets a request for an order, and may return a status and a type of error.</summary>
    public Func<JsonNode, (int Code, string Type)?> Refuses { get; set; } = _ => null;

    public bool LosesAnswers { get; set; }

    public bool FailsChallenges { get; set; }

    /// <summary>The status of a failed challenge. step-ca has "pending" with an error, and ZeroSSL "processing" without one.</summary>
    public string FailedStatus { get; set; } = "invalid";

    public DateTimeOffset? Window { get; set; }

    public async Task StartAsync(X509Certificate2 certificate, RequestDelegate node)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate));
            kestrel.Listen(IPAddress.Loopback, 0);
        });
        _server = builder.Build();
        _server.Run(context =>
        {
            Paths.Enqueue(context.Request.Path);
            return context.Request.IsHttps ? ServeAsync(context) : node(context);
        });
        await _server.StartAsync();
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task ServeAsync(HttpContext context)
    {
        string payload = context.Request.Method == "POST" ? $"{(await JsonNode.ParseAsync(context.Request.Body))!["payload"]}" : "";
        JsonNode body = payload.Length > 0 ? JsonNode.Parse(Base64Url.DecodeFromChars(payload))! : new JsonObject();
        context.Response.Headers["Replay-Nonce"] = "nonce";
        context.Response.Headers.Location = $"{Url}/account";
        if (FailsChallenges && FailedStatus == "processing") context.Response.Headers.RetryAfter = "86400";
        string answer;
        lock (_gate) answer = Answer($"{context.Request.Path}".Split('/')[1..], body, context.Response);
        await context.Response.WriteAsync(answer.Replace("~", Url, StringComparison.Ordinal).Replace('\'', '"'));
    }

    private string Answer(string[] path, JsonNode body, HttpResponse response) => path switch
    {
        ["directory"] => "{'newNonce':'~/nonce','newAccount':'~/account','newOrder':'~/new','renewalInfo':'~/hint'}",
        ["account"] => "{'status':'valid','orders':'~/orders'}",
        ["orders"] => $"{{'orders':[{string.Join(',', Orders.Select((_, id) => $"'~/order/{id}'"))}]}}",
        ["new"] => Place(body, response),
        ["hint", HintId] when Window is { } start => $"{{'suggestedWindow':{{'start':'{start:O}','end':'{start.AddHours(1):O}'}}}}",
        [not "hint" and var part, var id] => OfOrder(part, int.Parse(id, CultureInfo.InvariantCulture), body),
        _ => "",
    };

    private string Place(JsonNode body, HttpResponse response)
    {
        if (Refuses(body) is var (code, type))
        {
            response.StatusCode = code;
            if (code == 429) response.Headers.RetryAfter = "14400";
            return Problem(type);
        }
        response.Headers.Location = $"{Url}/order/{Orders.Count}";
        Orders.Enqueue(body);
        response.StatusCode = LosesAnswers ? 502 : 201;
        return OfOrder("order", Orders.Count - 1, body);
    }

    private string OfOrder(string part, int id, JsonNode body)
    {
        if (part == "chain") return _chains[id];
        if (part == "challenge") _tried[id] = !FailsChallenges;
        if (part == "finalize") _chains[id] = Issue(Base64Url.DecodeFromChars($"{body["csr"]}"));
        string status = !_tried.TryGetValue(id, out bool isValid) ? "pending" : isValid ? "valid" : "invalid";
        string error = status == "invalid" && FailedStatus != "processing" ? Problem("caa") : "null";
        string ofChallenge = status == "invalid" ? FailedStatus : status;
        if (ofChallenge != status) status = "pending";
        JsonNode hosts = Orders.ElementAt(id)["identifiers"]!;
        string Challenge(string type) => $"{{'type':'{type}','status':'{ofChallenge}','token':'token{id}','url':'~/challenge/{id}',"
            + $"'error':{error}}}";
        return part == "proof"
            ? $"{{'status':'{status}','identifier':{hosts[0]},'challenges':[{Challenge("dns-01")},{Challenge("http-01")}]}}"
            : $"{{'status':'{(isValid && !_chains.ContainsKey(id) ? "ready" : status)}','identifiers':{hosts},"
                + $"'authorizations':['~/proof/{id}'],'finalize':'~/finalize/{id}','certificate':'~/chain/{id}'}}";
    }

    private static string Problem(string type) => $"{{'type':'urn:ietf:params:acme:error:{type}','detail':'words about {type}'}}";

    private string Issue(byte[] der)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = CertificateRequest.LoadSigningRequest(
            der, HashAlgorithmName.SHA256, CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(
            Convert.FromHexString("69885B6B87464041E1B37B847BA0AE2CDE01C8D4")));
        using X509Certificate2 made = request.Create(new X500DistinguishedName("CN=mock"), X509SignatureGenerator.CreateForECDsa(key),
            clock.GetUtcNow(), clock.GetUtcNow().AddHours(9), Convert.FromHexString("87654321"));
        return made.ExportCertificatePem();
    }
}
