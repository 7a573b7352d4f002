using Hive.Features.Acme;
using Hive.Platform;
using Xunit;

namespace Hive.Api.Tests.Acme;

/// <summary>Debian's lego with a script as its provider.</summary>
public sealed class LegoTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-provider-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Output_of_a_provider_stays_out_of_the_trouble()
    {
        await using AcmeSite site = await StartAsync("echo \"bad token $API_TOKEN\"; exit 1");
        await site.AskAsync("web");
        await site.UntilSaysAsync("web", "Failing");
        Assert.Contains("bad token sesame", site.RecordOf("web", "lego-output"), StringComparison.Ordinal);
        Assert.Contains("\"hosts\":[\"web.shop.test\"]", site.RecordOf("web", "record"), StringComparison.Ordinal);
        string why = await site.WhyAsync();
        Assert.Contains("lego cannot finish", why, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", why, StringComparison.Ordinal);

        site.Authority.Refuses = _ => (429, "rateLimited");
        await site.AskAsync("limited");
        await site.UntilSaysAsync("limited", "words about rateLimited");
        await site.SetAsync(("acmeDnsProvider", "unheard"));
        await site.UntilSaysAsync("web", "lego lacks the provider unheard");
    }

    [Fact]
    public async Task Lost_term_kills_lego()
    {
        await using AcmeSite site = await StartAsync($"ln -sT /proc/$PPID {_folder}/lego; exec sleep 600");
        await site.AskAsync("web");
        await Poll.UntilAsync(() => File.Exists($"{_folder}/lego/status"), "lego runs");
        site.Api.Queen.EndTerm();
        await Poll.UntilAsync(() => !File.Exists($"{_folder}/lego/status"), "lego has ended");
    }

    [Fact]
    public void Fifth_version_gets_its_options_after_the_command_and_its_own_files()
    {
        var fifth = new LegoDialect("--eab.kid string\n--preferred-chain string");

        Assert.Equal("run --dns=exec --eab --eab.kid=unused --eab.hmac=unused", string.Join(' ', fifth.Arguments(["--dns=exec"], "")));
        Assert.Equal(("hive.key", "url"), (fifth.KeyFile, $"{fifth.AccountAt("url")["registration"]!["accountURL"]}"));
    }

    [Fact]
    public void Fifth_version_has_the_words_of_authority_and_provider_on_one_line()
    {
        const string Output = $"ERROR Error error=\"a problem: [*.a.test: {AcmeAnswer.ErrorPrefix}caa :: no] [b.test: token sesame]\"\n";

        Assert.Equal("caa :: no", LegoRun.Problem().Match(Output).Groups[1].Value);
        Assert.Equal(["*.a.test", "b.test"], LegoRun.FailedHost().Matches(Output).Select(found => found.Groups["host"].Value));
    }

    private async Task<AcmeSite> StartAsync(string script)
    {
        Needs.Installed("lego");
        ProgramFile.Write($"{_folder}/provider", System.Text.Encoding.UTF8.GetBytes($"#!/bin/sh\n{script}\n"));
        AcmeSite site = await AcmeSite.StartAsync();
        await site.Api.PostAsync(AcmeSite.OwnSecrets, $$"""
            {"metadata":{"name":"hive-acme"},
             "stringData":{"EXEC_PATH":"{{_folder}}/provider","API_TOKEN":"sesame","LEGO_DISABLE_CNAME_SUPPORT":"true"} }
            """);
        await site.SetAsync(("acmeDnsProvider", "exec"), ("acmeDnsZones", "shop.test=default"),
            ("acmeDnsResolvers", $"127.0.0.1:{site.Authority.NodePort}"));
        return site;
    }
}
