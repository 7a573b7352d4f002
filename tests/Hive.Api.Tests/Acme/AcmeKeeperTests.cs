using Hive.Api.Tests.Hosting;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests.Acme;

public sealed class AcmeKeeperTests
{
    [Fact]
    public async Task Hint_brings_the_renewal_forward_also_if_the_certificate_is_replaced_already()
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        site.Authority.Window = site.GetUtcNow().AddHours(2);
        await site.ObtainAsync("web");
        await site.UntilSaysAsync("web", "\"suggested\":\"", "record");
        string first = site.ChainOf("web");
        string? replaced = null;
        site.Authority.Refuses = order =>
        {
            replaced ??= (string?)order["replaces"];
            return order["replaces"] is null ? null : (409, "alreadyReplaced");
        };
        site.Hours = 3;
        await site.UntilDeliveredAsync("web", first);
        // The window is still in the past, which must not cause another renewal.
        await site.ObtainAsync("later");
        Assert.Equal((MockAuthority.HintId, 3), (replaced, site.Authority.Orders.Count));
    }

    [Fact]
    public async Task Rate_limit_is_a_trouble_and_holds_across_a_new_leader_and_new_settings()
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        site.Authority.Refuses = _ => (429, "rateLimited");
        await site.AskAsync("web");
        await site.UntilSaysAsync("web", "rateLimited");
        site.Authority.Refuses = _ => null;
        site.Api.Queen.EndTerm();
        await site.SetAsync(("acmeEmail", "ops@shop.test"));
        site.Hours = 3.5;
        await site.ObtainAsync("later");
        Assert.Single(site.Authority.Orders);
        Assert.Contains("the authority says: words about rateLimited", await site.WhyAsync(), StringComparison.Ordinal);
        site.Hours = 4;
        await site.UntilDeliveredAsync("web");
    }

    [Fact]
    public async Task Order_whose_answer_is_lost_is_found_and_its_failure_is_quoted()
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        site.Authority.LosesAnswers = site.Authority.FailsChallenges = true;
        await site.AskAsync("web");
        await site.UntilSaysAsync("web", "the authority says: words about caa");
        Assert.Single(site.Authority.Orders);
    }

    [Fact]
    public async Task Refused_and_deleted_Secrets_cost_no_order_and_replaced_content_stays()
    {
        const string Quotas = "/api/v1/namespaces/default/resourcequotas";
        await using AcmeSite site = await AcmeSite.StartAsync();
        await site.Api.PostAsync(Quotas, """{"metadata":{"name":"none"},"spec":{"hard":{"secrets":"0"}}}""");
        await site.AskAsync("web");
        await site.UntilSaysAsync("web", "quota");
        site.Api.Queen.EndTerm();
        await site.Api.DeleteAsync($"{Quotas}/none");
        await site.UntilDeliveredAsync("web");
        await site.Api.DeleteAsync($"{AcmeSite.Secrets}/web");
        await site.UntilDeliveredAsync("web");
        await site.Api.PatchAsync($"{AcmeSite.Secrets}/web", """{"stringData":{"tls.crt":"mine"}}""");
        site.Hours = 7;
        await site.ObtainAsync("later");
        Assert.Equal(("mine", 2), (site.ChainOf("web"), site.Authority.Orders.Count));
    }

    [Fact]
    public async Task Secret_that_a_Certificate_of_cert_manager_names_is_not_made()
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        await site.Api.PostAsync("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", """
            {"metadata":{"name":"certificates.cert-manager.io"},"spec":{"group":"cert-manager.io","scope":"Namespaced",
             "names":{"plural":"certificates","kind":"Certificate"},"versions":[{"name":"v1","served":true,"storage":true,
             "schema":{"openAPIV3Schema":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}]}}
            """);
        await site.Api.PatchAsync("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/certificates.cert-manager.io/status", """
            {"status":{"acceptedNames":{"plural":"certificates","singular":"certificate","kind":"Certificate","listKind":"CertificateList"},
             "conditions":[{"type":"NamesAccepted","status":"True"},{"type":"Established","status":"True"}]}}
            """);
        await site.Api.PostAsync("/apis/cert-manager.io/v1/namespaces/default/certificates",
            """{"apiVersion":"cert-manager.io/v1","kind":"Certificate","metadata":{"name":"c"},"spec":{"secretName":"web"}}""");
        await site.AskAsync("web");
        await site.ObtainAsync("later");
        Assert.Single(site.Authority.Orders);
    }

    [Fact]
    public async Task Self_check_follows_no_redirect_quotes_nothing_and_writes_nothing()
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        await site.ObtainAsync("web");
        await site.AskAsync("elsewhere");
        await site.UntilSaysAsync("elsewhere", "does not reach");
        long Written() => site.Api.Queen.Store.Snapshot().Scan("/registry/secrets/"u8.ToArray(), "/registry/secrets0"u8.ToArray())
            .Max(pair => pair.ModRevision.Value);
        (long written, int calls) = (Written(), site.Authority.Paths.Count);
        site.Hours = 1;
        await Poll.UntilAsync(() => site.Authority.Paths.Skip(calls).Any(path => path.EndsWith("self-check", StringComparison.Ordinal)),
            "it is checked again");
        string why = await site.WhyAsync();
        Assert.Contains("certificate-waits", why, StringComparison.Ordinal);
        Assert.DoesNotMatch("internal|does not exist", why + string.Concat(site.Authority.Paths));
        Assert.Equal((written, 1), (Written(), site.Authority.Orders.Count));
    }

    [Fact]
    public async Task Keys_are_encrypted_and_closed_to_drones_and_only_administrators_write_credentials()
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        await site.ObtainAsync("web");
        HttpClient drone = site.Api.Drone("n");
        await drone.AskAsync($"GET {AcmeSite.OwnSecrets}/{AcmeSecrets.Challenges}", 200);
        foreach (string name in (string[])[AcmeSecrets.Account, AcmeSecrets.RecordOf("default", "web")])
        {
            await drone.AskAsync($"GET {AcmeSite.OwnSecrets}/{name}", 403);
            byte[] key = Storage.KeySpace.Bytes($"/registry/secrets/kube-system/{name}");
            Assert.Equal("one", EncryptionKeys.KeyNameOf(site.Api.Queen.Store.Snapshot().Get(key)!.Value.Span));
        }
        static string With(string key) => $$"""{"metadata":{"name":"hive-acme"},"stringData":{"{{key}}":"x"} }""";
        HttpClient editor = await site.Api.GrantAsync("editor", "kube-system", Grants.Rule("create", "", "secrets"));
        await editor.AskAsync($"POST {AcmeSite.OwnSecrets}", 403, With("EXEC_PATH"));
        await site.Api.Admin.AskAsync($"POST {AcmeSite.OwnSecrets}", 403, With("eab-key-id"));
        await site.Api.Admin.AskAsync($"POST {AcmeSite.OwnSecrets}", 201, With("EXEC_PATH"));
    }

    [Fact]
    public async Task Many_hosts_take_one_order_each()
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        string[] names = [.. Enumerable.Range(1, 210).Select(n => $"h{n}")];
        foreach (string name in names) await site.AskAsync(name);
        await Poll.UntilAsync(() => site.Authority.Orders.Count >= names.Length, "all are ordered", 3 * Poll.Limit);
        foreach (string name in names) await site.UntilDeliveredAsync(name);
        Assert.Equal(names.Length, site.Authority.Orders.Count);
    }
}
