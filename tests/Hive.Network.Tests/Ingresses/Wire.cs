using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Network.Tests.Ingresses;

/// <summary>HTTP without a client library, which would change paths and headers. Texts have one character for each byte.</summary>
internal static class Wire
{
    /// <summary>The whole answer.</summary>
    public static Task<string> GetAsync(IPEndPoint server, string target, params string[] headers)
    {
        if (!headers.Any(line => line.StartsWith("Host:", StringComparison.Ordinal))) headers = [$"Host: {Site.Host}", .. headers];
        return SendAsync(server, $"GET {target} HTTP/1.0\r\n{string.Concat(headers.Select(line => line + "\r\n"))}\r\n");
    }

    public static async Task<string> SendAsync(IPEndPoint server, string request, Func<Stream, Task>? then = null)
    {
        using var deadline = new CancellationTokenSource(Poll.Limit);
        using var client = new TcpClient(server.AddressFamily);
        await client.ConnectAsync(server, deadline.Token);
        await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(request), deadline.Token);
        if (then is not null) await then(client.GetStream());
        using var reader = new StreamReader(client.GetStream(), Encoding.Latin1);
        return await reader.ReadToEndAsync(deadline.Token);
    }

    public static string Code(this string answer) => answer.Split(' ')[1];

    public static string Login(string login) => $"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(login))}";

    public static async Task<WebApplication> ServeAsync(IPEndPoint address, RequestDelegate serve)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.RequestHeaderEncodingSelector = kestrel.ResponseHeaderEncodingSelector = _ => Encoding.Latin1;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Listen(address);
        });
        WebApplication server = builder.Build();
        server.Run(serve);
        await server.StartAsync();
        return server;
    }

    /// <summary>The target and each header as a line that starts with <c>pod</c>.</summary>
    public static string Describe(HttpContext context) =>
        $"pod {context.Request.Method} {context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget}\n"
        + string.Concat(context.Request.Headers.Select(header => $"pod {header.Key}: {header.Value}\n"));

    public static async Task EchoAsync(HttpContext context)
    {
        using var body = new StreamReader(context.Request.Body);
        await context.Response.WriteAsync($"{Describe(context)}pod body {await body.ReadToEndAsync()}\n", Encoding.Latin1);
    }
}
