using System.Net;
using Hive.Network.Ingresses;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.TestKit;
using Xunit;
using static Hive.Network.Tests.Ingresses.Site;

namespace Hive.Network.Tests.Ingresses;

/// <summary>The namespace <c>default</c> holds the host.</summary>
public sealed class ChallengeTests
{
    private const string Challenge = AcmeSecrets.ChallengePath + "token";

    [Theory]
    [InlineData("force-ssl-redirect=true", "308")]
    [InlineData("whitelist-source-range=192.0.2.0/24", "403")]
    [InlineData("auth-type=basic auth-secret=users", "401")]
    public async Task Only_an_open_challenge_passes_the_guards_of_a_route(string annotations, string refusal)
    {
        var at = new IPEndPoint(IPAddress.Loopback, FreePorts.Take(1)[0]);
        await using var proxy = new IngressProxy(
            at.Address, new IngressPorts(at.Port, 0), _ => throw new InvalidOperationException(), _ => new(Users("ann:{PLAIN}secret")))
        {
            Challenges = token => token == "token" ? "token.proof" : null,
        };
        Assert.Null(await proxy.ApplyAsync(Held(Route("shop", "/", annotations.Split(' '))), CancellationToken.None));

        Assert.EndsWith("\r\n\r\ntoken.proof", await Wire.GetAsync(at, Challenge), StringComparison.Ordinal);
        Assert.Equal(refusal, (await Wire.GetAsync(at, Challenge + "2")).Code());
    }

    [Theory]
    [InlineData(Host)]
    [InlineData("*.example.com")]
    [InlineData("")]
    public void Other_namespace_keeps_its_routes_but_gets_no_challenge(string host)
    {
        Ingress rival = Foreign(Route("rival", "/").On(host));
        IngressTable table = Held(rival with { Spec = rival.Spec with { DefaultBackend = Backend("rival") } });

        Assert.Null(table.Find(Host, Challenge));
        Assert.Equal("rival", table.Find(Host, "/page")?.Service);
        Assert.Equal("rival", table.Find("free.example.com", Challenge)?.Service);
    }

    [Fact]
    public void Solver_and_certificate_of_the_holder_win_over_an_older_Ingress()
    {
        Ingress solver = Route("solver", Challenge);
        solver = solver with { Spec = solver.Spec with { Tls = [new() { Hosts = [Host], SecretName = "tls" }] } };
        IngressTable table = Held(Foreign(solver), solver);

        Assert.Equal("another", Table(Foreign(solver), solver).Find(Host, Challenge)?.Namespace);
        Assert.Equal(("default", "default"), (table.Find(Host, Challenge)?.Namespace, Assert.Single(table.Secrets).Namespace));
    }

    private static Ingress Foreign(Ingress ingress) => ingress with { Metadata = ingress.Metadata with { Namespace = "another" } };

    private static IngressTable Held(params Ingress[] ingresses)
    {
        ClusterSettings withAcme = ClusterSettings.Defaults.With(AcmeSettings.AcceptTerms, "true");
        return IngressTable.Build(ingresses, [], [], new EndpointReach("here", []), withAcme, holds: new([new(Host, "default")]));
    }
}
