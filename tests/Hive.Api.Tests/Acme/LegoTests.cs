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
        string why = await site.WhyAsync();
        Assert.Contains("lego cannot finish", why, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", why, StringComparison.Ordinal);

        site.Authority.Refuses = _ => (429, "rateLimited");
        await site.AskAsync("limited");
        await site.UntilSaysAsync("limited", "words about rateLimited");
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
