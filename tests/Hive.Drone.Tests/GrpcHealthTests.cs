using System.Net;
using Hive.Drone.Contracts;
using Hive.Drone.Shell;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class GrpcHealthTests
{
    [Theory]
    [InlineData("good", 1, OrderResult.Done, "")]
    [InlineData("bad", 2, OrderResult.Refused, "service unhealthy (responded with \"NOT_SERVING\")")]
    public async Task Health_check_succeeds_if_the_program_reports_serving(string service, byte state, OrderResult result, string message)
    {
        byte[] question = [];
        await using WebApplication server = await ServeAsync(async context =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            question = body.ToArray();
            context.Response.ContentType = "application/grpc";
            await context.Response.Body.WriteAsync(new byte[] { 0, 0, 0, 0, 2, 8, state });
            context.Response.AppendTrailer("grpc-status", "0");
        });
        using var health = new GrpcHealth();
        OrderOutcome outcome = await health.AskAsync("127.0.0.1", PortOf(server), service, Poll.Limit,
            CancellationToken.None);
        Assert.Equal((result, message), (outcome.Result, outcome.Message));
        Assert.Equal([0, 0, 0, 0, (byte)(service.Length + 2), 10, (byte)service.Length, .. System.Text.Encoding.ASCII.GetBytes(service)],
            question);
    }

    [Fact]
    public async Task Health_check_fails_if_the_program_does_not_support_the_protocol()
    {
        await using WebApplication server = await ServeAsync(context =>
        {
            context.Response.ContentType = "application/grpc";
            context.Response.Headers["grpc-status"] = "12";
            context.Response.Headers["grpc-message"] = "unimplemented";
            return Task.CompletedTask;
        });
        using var health = new GrpcHealth();
        OrderOutcome outcome = await health.AskAsync("127.0.0.1", PortOf(server), "", Poll.Limit, CancellationToken.None);
        Assert.Equal("service unhealthy: grpc status 12 unimplemented", outcome.Message);
    }

    private static async Task<WebApplication> ServeAsync(RequestDelegate answer)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.Protocols = HttpProtocols.Http2));
        WebApplication app = builder.Build();
        app.Run(answer);
        await app.StartAsync();
        return app;
    }

    private static int PortOf(WebApplication server) =>
        new Uri(server.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First()).Port;
}
