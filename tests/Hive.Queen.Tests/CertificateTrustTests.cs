using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Hive.Platform.Certificates;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class CertificateTrustTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private readonly CertificateAuthority _authority = CertificateAuthority.Create("test", Now);

    private CertificateTrust Trust(DateTimeOffset? at = null) =>
        new(X509Certificate2.CreateFromPem(_authority.CertificatePem), new FakeTimeProvider(at ?? Now));

    private X509Certificate2 Issue(string name, string organization, CertificateUse use = CertificateUse.Client | CertificateUse.Server) =>
        _authority.Issue(new CertificateSubject(name, organization, ["127.0.0.1"]), use, Now).ToCertificate();

    [Fact]
    public void Certificate_of_a_drone_is_trusted_only_for_its_node()
    {
        X509Certificate2 queen = Issue("hive:queen:q1", "hive:queens"), drone = Issue("system:node:n1", "system:nodes");
        Assert.Null(Trust().Problem(queen, CertificatePurpose.QueenAsServer));
        Assert.Null(Trust().Problem(queen, CertificatePurpose.QueenAsClient));
        Assert.Null(Trust().Problem(drone, CertificatePurpose.Client));
        Assert.Null(Trust().Problem(drone, CertificatePurpose.DroneAsServer("n1")));
        Assert.Contains("does not belong to a queen", Trust().Problem(drone, CertificatePurpose.QueenAsServer), StringComparison.Ordinal);
        Assert.Contains("does not belong to a queen", Trust().Problem(drone, CertificatePurpose.QueenAsClient), StringComparison.Ordinal);
        Assert.Contains("does not belong to the drone of node n2", Trust().Problem(drone, CertificatePurpose.DroneAsServer("n2")),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Certificate_needs_a_valid_time_usage_and_authority()
    {
        X509Certificate2 admin = Issue("admin", "system:masters", CertificateUse.Client),
            server = Issue("hive:queen:q1", "hive:queens", CertificateUse.Server);
        Assert.Null(Trust().Problem(admin, CertificatePurpose.Client));
        Assert.Contains("only", Trust(Now.AddDays(400)).Problem(admin, CertificatePurpose.Client), StringComparison.Ordinal);
        Assert.Contains("cannot be used for this purpose", Trust().Problem(server, CertificatePurpose.Client), StringComparison.Ordinal);
        using CertificateAuthority other = CertificateAuthority.Create("test", Now);
        X509Certificate2 stranger = other.Issue(new CertificateSubject("admin", "system:masters", []), CertificateUse.Client, Now)
            .ToCertificate();
        Assert.Contains("is not signed by this cluster's authority", Trust().Problem(stranger, CertificatePurpose.Client),
            StringComparison.Ordinal);
        Assert.Equal("the other side sent no certificate", Trust().Problem(null, CertificatePurpose.Client));
    }

    [Fact]
    public async Task Client_accepts_a_queen_but_not_a_drone_as_server()
    {
        X509Certificate2 client = Issue("admin", "system:masters");
        Assert.Null(await CallAsync(Issue("hive:queen:q1", "hive:queens"), client));
        string? refusal = await CallAsync(Issue("system:node:n1", "system:nodes"), client);
        Assert.Contains("does not belong to a queen", refusal, StringComparison.Ordinal);
    }

    /// <summary>The reason why the client rejects the server; null if both accept each other.</summary>
    private async Task<string?> CallAsync(X509Certificate2 server, X509Certificate2 client)
    {
        await using var listener = MockServer.Tcp(async (accepted, _) =>
        {
            try
            {
                await using Stream secure = SecureStreams.Accept(new NetworkStream(accepted), server, Trust(), CertificatePurpose.Client);
                secure.WriteByte(1);
            }
            catch (Exception refused) when (refused is AuthenticationException or IOException)
            {
                // The client has disconnected.
            }
        });
        using var connection = new TcpClient();
        await connection.ConnectAsync(listener.Address);
        try
        {
            await using Stream secure = await SecureStreams.CallAsync(connection.GetStream(), "127.0.0.1", client, Trust(),
                CertificatePurpose.QueenAsServer, CancellationToken.None);
            Assert.Equal(1, secure.ReadByte());
            return null;
        }
        catch (AuthenticationException refused)
        {
            return refused.Message;
        }
    }
}
