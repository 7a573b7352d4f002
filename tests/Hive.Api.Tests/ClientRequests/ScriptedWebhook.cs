using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Tests;

/// <summary>
/// A mutating webhook that answers as the data of the reviewed ConfigMap says: with the <c>patch</c>, with
/// <c>more</c> fields, with the content <c>type</c>, and with the HTTP <c>status</c>, or another one at
/// <c>first</c>. Single quotes stand for double ones.
/// </summary>
internal sealed class ScriptedWebhook : IAsyncDisposable
{
    private readonly WebApplication _server;
    private string _lastUid = "";

    public ScriptedWebhook()
    {
        var request = new CertificateRequest("CN=hook", ECDsa.Create(ECCurve.NamedCurves.nistP256), HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("hook.clients.svc");
        request.CertificateExtensions.Add(names.Build());
        Certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(Certificate)));
        _server = builder.Build();
        _server.Run(ServeAsync);
    }

    public X509Certificate2 Certificate { get; }

    /// <returns>The port.</returns>
    public async Task<int> StartAsync()
    {
        await _server.StartAsync();
        return new Uri(_server.Urls.Single()).Port;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task ServeAsync(HttpContext http)
    {
        JsonNode request = (await JsonNode.ParseAsync(http.Request.Body))!["request"]!;
        string? Script(string key) => ((string?)request["object"]!["data"]![key])?.Replace('\'', '"');
        string uid = $"{request["uid"]}";
        string? first = uid == _lastUid ? null : Script("first");
        _lastUid = uid;
        string? more = Script("patch") is { } patch
            ? $",\"patchType\":\"JSONPatch\",\"patch\":\"{Convert.ToBase64String(Encoding.UTF8.GetBytes(patch))}\""
            : Script("more");
        http.Response.StatusCode = int.Parse(first ?? Script("status") ?? "200", CultureInfo.InvariantCulture);
        http.Response.ContentType = Script("type") ?? "application/json";
        (http.Response.Headers.Location, http.Response.Headers.RetryAfter) = ("/other", "0");
        await http.Response.WriteAsync(
            $$"""{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{"uid":"{{uid}}","allowed":true{{more}} } }""");
    }
}
