using System.Text.Json.Nodes;
using Hive.Api.Storage;
using Hive.Api.Tests.Hosting;
using Hive.Objects;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Tests.Acme;

/// <summary>An API server with encryption, whose authority and node are a <see cref="MockAuthority"/>.</summary>
internal sealed class AcmeSite : TimeProvider, IAsyncDisposable
{
    public const string Secrets = "/api/v1/namespaces/default/secrets", OwnSecrets = "/api/v1/namespaces/kube-system/secrets";
    private readonly ObjectStorage _storage;

    private AcmeSite()
    {
        var key = new EncryptionKey("one", [.. new byte[EncryptionKey.Bytes]]);
        Api = new ApiFixture { Time = this, Storage = new(EncryptionKeys.None.With(key).WritingWith(key.Name)) };
        Authority = new MockAuthority(this);
        _storage = new ObjectStorage(Api.Queen, Api.Limits, Api.Storage);
    }

    public ApiFixture Api { get; }

    public MockAuthority Authority { get; }

    /// <summary>How far the clock is ahead. Certificates last nine hours.</summary>
    public double Hours { get; set; }

    public static async Task<AcmeSite> StartAsync()
    {
        var site = new AcmeSite();
        await site.Authority.StartAsync(site.Api.Authority.Issue("acme"), site.AnswerAsNodeAsync);
        site.Api.IngressHttpPort = site.Authority.NodePort;
        await site.Api.InitializeAsync();
        await site.Api.PostAsync("/api/v1/nodes", $$"""
            {"metadata":{"name":"n","annotations":{"hive.io/ingress-ports":"{{site.Authority.NodePort}}"} },
             "status":{"addresses":[{"type":"InternalIP","address":"127.0.0.1"}],"conditions":[{"type":"Ready","status":"True"}]} }
            """);
        await site.SetAsync(("acmeDirectory", $"{site.Authority.Url}/directory"), ("acmeAuthority", site.Api.Authority.AuthorityPem),
            ("acmeSelfCheck", "nodes"), ("acmeAcceptTerms", "true"));
        return site;
    }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddHours(Hours);

    public Task SetAsync(params (string Name, string Value)[] settings) => Api.PatchAsync(
        ClusterSettings.Route, $"{new JsonObject(settings.Select(one => KeyValuePair.Create(one.Name, (JsonNode?)one.Value)))}");

    /// <summary>Asks for the Secret <c>NAME</c> with the host <c>NAME.shop.test</c>.</summary>
    public Task AskAsync(string name) => Api.PostAsync("/apis/networking.k8s.io/v1/namespaces/default/ingresses", $$"""
        {"metadata":{"name":"{{name}}"},"spec":{"ingressClassName":"hive","rules":[{"host":"{{name}}.shop.test"}],
         "tls":[{"hosts":["{{name}}.shop.test"],"secretName":"{{name}}"}]} }
        """);

    /// <summary>Also shows that the keeper has made several rounds since the last change.</summary>
    public async Task ObtainAsync(string name)
    {
        await AskAsync(name);
        await UntilDeliveredAsync(name);
    }

    public Task UntilDeliveredAsync(string name, string former = "") => Poll.UntilAsync(
        () => ChainOf(name) != former && RecordOf(name, "status").Length == 0, () => $"{name} is delivered: {RecordOf(name, "status")}");

    public Task UntilSaysAsync(string name, string text, string key = "status") =>
        Poll.UntilAsync(() => RecordOf(name, key).Contains(text, StringComparison.Ordinal), () => $"{text} in {RecordOf(name, "record")}");

    public string ChainOf(string name) => TextOf("default", name, "tls.crt");

    public string RecordOf(string name, string key) => TextOf(AcmeSecrets.Namespace, AcmeSecrets.RecordOf("default", name), key);

    public async Task<string> WhyAsync() => $"{await Api.GetAsync("/hive/v1/why")}";

    public async ValueTask DisposeAsync()
    {
        await Api.DisposeAsync();
        await Authority.DisposeAsync();
    }

    public string TextOf(string space, string name, string key) =>
        _storage.Find<Secret>(_storage.Local, space, name) is { } found ? IngressCertificate.TextOf(found.Value, key) : "";

    private Task AnswerAsNodeAsync(HttpContext context)
    {
        if (context.Request.Host.Host == "elsewhere.shop.test")
        {
            context.Response.Redirect("/internal");
            return context.Response.WriteAsync("internal page");
        }
        return context.Response.WriteAsync(TextOf(AcmeSecrets.Namespace, AcmeSecrets.Challenges, Path.GetFileName(context.Request.Path)));
    }
}
