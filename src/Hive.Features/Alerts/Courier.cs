using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Alerts;
using Hive.Platform.Certificates;
using Hive.Platform.Outside;
using MailKit.Net.Smtp;
using MimeKit;
using SecureSocketOptions = MailKit.Security.SecureSocketOptions;

namespace Hive.Features.Alerts;

/// <summary>Carries one message to its receiver.</summary>
internal sealed class Courier(string cluster, TimeProvider time)
{
    private const int QuotedBytes = 200;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(25);

    /// <summary>Returns null if the receiver has accepted the message. A problem never quotes its address or its answer.</summary>
    public Task<string?> SendAsync(Message message, CancellationToken cancellation) => SendAsync(message, null, cancellation);

    /// <param name="quote">Gets the start of an answer by HTTP.</param>
    public async Task<string?> SendAsync(Message message, Action<string>? quote, CancellationToken cancellation)
    {
        if (message.To.Problem() is { } problem) return problem;
        using var timeout = new CancellationTokenSource(Patience, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            var forms = new MessageForms(message, cluster);
            if (message.To.Kind != Receiver.Mail) return await CallAsync(message.To, forms.ToHttp(), quote, ending.Token);
            await MailAsync(message.To, forms, ending.Token);
            return null;
        }
        catch (Exception failure)
        {
            return Explain(failure);
        }
    }

    private static string Explain(Exception failure) => failure switch
    {
        OperationCanceledException => $"no answer within {Patience.TotalSeconds:0} s",
        SocketException socket => $"it cannot be reached: {new SocketException((int)socket.SocketErrorCode).Message}",
        AuthenticationException or MailKit.Security.SslHandshakeException =>
            "TLS fails: check scheme and port, and that its certificate is valid for its name; --cacert trusts a private one",
        MailKit.Security.AuthenticationException => "it refuses the user or the password",
        MailKit.ServiceNotAuthenticatedException => "it needs a user and a password",
        SmtpCommandException refusal => $"it answers {(int)refusal.StatusCode} ({refusal.ErrorCode})",
        NotSupportedException => "it offers no STARTTLS or no login; smtp+plain:// sends without both",
        { InnerException: { } inner } => Explain(inner),
        _ => $"its answer is broken, or leads to another server ({failure.GetType().Name})",
    };

    private static async Task<string?> CallAsync(Receiver to, HttpCall call, Action<string>? quote, CancellationToken cancellation)
    {
        using var client = new HttpClient(new OutsideHandler(ForeignTrust.OfBundle(to.Authority)));
        HttpMethod method = call.Body is null ? HttpMethod.Get : HttpMethod.Post;
        using var request = new HttpRequestMessage(method, call.Url);
        if (call.Body is not null) request.Content = new StringContent(call.Body, Encoding.UTF8, call.MediaType);
        request.Headers.Authorization = to.Login() is var (user, password)
            ? new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")))
            : to.Token.Length > 0 ? new AuthenticationHeaderValue("Bearer", to.Token) : null;
        using HttpResponseMessage answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (request.Method != method) return "it redirects in a way that drops the message; give its final address";
        quote?.Invoke(await StartOfAsync(answer, cancellation));
        if (answer.IsSuccessStatusCode) return null;
        bool isForDiscord = call.Url.Segments is [_, "api/", "webhooks/", _, _];
        return $"it answers {(int)answer.StatusCode} ({answer.StatusCode})"
            + (isForDiscord ? "; Discord needs the kind slack, and /slack at the end of its address" : "");
    }

    private static async Task<string> StartOfAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        byte[] start = new byte[QuotedBytes];
        await using Stream body = await answer.Content.ReadAsStreamAsync(cancellation);
        int length = await body.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancellation);
        return Encoding.UTF8.GetString(start, 0, length).Trim();
    }

    private static async Task MailAsync(Receiver to, MessageForms forms, CancellationToken cancellation)
    {
        using var mail = new MimeMessage { Subject = forms.Title, Body = new TextPart("plain") { Text = forms.Text } };
        mail.From.Add(new MailboxAddress("Hive", to.From.Length > 0 ? to.From : to.Recipients()[0]));
        mail.To.AddRange(to.Recipients().Select(address => new MailboxAddress("", address)));
        mail.Headers.Add("Auto-Submitted", "auto-generated");
        var url = new Uri(to.Url);
        (int port, SecureSocketOptions security) = url.Scheme switch
        {
            Receiver.Smtps => (465, SecureSocketOptions.SslOnConnect),
            Receiver.Smtp => (587, SecureSocketOptions.StartTls),
            _ => (25, SecureSocketOptions.None),
        };
        var server = new DnsEndPoint(url.IdnHost, url.Port > 0 ? url.Port : port);
        await using Stream connection = await Dialing.ConnectAsync(server, cancellation);
        using var client = new MailClient(ForeignTrust.OfBundle(to.Authority));
        await client.ConnectAsync(connection, server.Host, server.Port, security, cancellation);
        if (to.Login() is var (user, password)) await client.AuthenticateAsync(user, password, cancellation);
        await client.SendAsync(mail, cancellation);
        // The server has the mail, so a failed farewell must not repeat it.
        await client.DisconnectAsync(quit: true, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private sealed class MailClient(ForeignTrust trust) : SmtpClient
    {
        protected override SslClientAuthenticationOptions GetSslClientAuthenticationOptions(
            string host, RemoteCertificateValidationCallback remoteCertificateValidationCallback)
        {
            SslClientAuthenticationOptions options = ForeignTrust.ForClient(trust);
            options.TargetHost = host;
            // MailKit has given its own callback to the stream, and .NET refuses a second one.
            options.RemoteCertificateValidationCallback = remoteCertificateValidationCallback;
            ServerCertificateValidationCallback = (_, shown, chain, _) =>
                shown is X509Certificate2 leaf
                && trust.Judge([leaf, .. chain?.ChainPolicy.ExtraStore ?? []], host, DateTimeOffset.UtcNow) is null;
            return options;
        }
    }
}
