using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Acme;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Programs;
using Microsoft.Win32.SafeHandles;

namespace Hive.Features.Acme;

/// <summary>One order by DNS-01. lego gets Hive's account and a signing request, so no private key reaches a disk.</summary>
internal sealed partial class LegoRun(AcmeSetup setup, AcmeAccount account, OpenOrder order, TimeProvider time)
{
    /// <summary>lego names the account's folder after this. It is not sent, because the account exists.</summary>
    private const string User = "hive";

    private const int KeptOutput = 4096, ShortestCredential = 6;
    private static readonly TimeSpan Patience = TimeSpan.FromHours(1);

    private string Server => setup.Settings.Get(AcmeSettings.Directory);

    /// <summary>Cancellation kills lego and its children.</summary>
    public async Task<CallResult> RunAsync(CancellationToken cancellation)
    {
        string folder = Directory.CreateTempSubdirectory("hive-lego-").FullName;
        try
        {
            using SafeFileHandle key = MemoryFile.Create(Encoding.UTF8.GetBytes(setup.Key.Pem));
            WriteFiles(folder, MemoryFile.PathOf(key));
            string? output = await ExecuteAsync(CommandIn(folder), cancellation);
            if (output is null) return new Failed("the leader cannot start the program lego; install it on every queen", EndsOrder: true);
            IssuedCertificate? got = Directory.EnumerateFiles(Path.Combine(folder, "certificates"), "*.crt")
                .Select(file => IssuedCertificate.Read(order.Authority, SystemFile.ReadText(file), order.Key))
                .FirstOrDefault(certificate => certificate is not null);
            return got is null ? Explain(output) : new Issued(got);
        }
        finally
        {
            FileTree.Delete(folder);
        }
    }

    private void WriteFiles(string folder, string keyPath)
    {
        // lego keeps the host as it is written, with its case and a default port.
        string home = Path.Combine(folder, "accounts", Server.Split('/', '?')[2].Replace(':', '_'), User);
        Directory.CreateDirectory(Path.Combine(home, "keys"));
        Directory.CreateDirectory(Path.Combine(folder, "certificates"));
        File.CreateSymbolicLink(Path.Combine(home, "keys", $"{User}.key"), keyPath);
        var registration = new JsonObject { ["uri"] = account.Url, ["body"] = new JsonObject { ["status"] = "valid" } };
        File.WriteAllText(Path.Combine(home, "account.json"), $"{new JsonObject { ["email"] = User, ["registration"] = registration }}");
        File.WriteAllText(Path.Combine(folder, "csr.pem"), PemEncoding.WriteString("CERTIFICATE REQUEST", AccountKey.RequestFor(order)));
        File.WriteAllText(Path.Combine(folder, "roots.pem"), setup.Settings.Get(AcmeSettings.Authority));
    }

    private ProcessStartInfo CommandIn(string folder)
    {
        // lego insists on --eab where the authority needs it. It reads the values only for a new account.
        string[] arguments =
        [
            $"--server={Server}", $"--path={folder}", $"--email={User}", "--accept-tos", "--csr=csr.pem",
            "--eab", "--kid=unused", "--hmac=unused", $"--dns={setup.Settings.Get(AcmeSettings.DnsProvider)}",
            .. setup.Settings.Get(AcmeSettings.DnsResolvers).Select(resolver => $"--dns.resolvers={resolver}"), "run",
        ];
        var command = new ProcessStartInfo("lego", arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach ((string name, string value) in setup.Variables) command.Environment[name] = value;
        if (setup.Settings.Get(AcmeSettings.Authority).Length > 0) command.Environment["LEGO_CA_CERTIFICATES"] = "roots.pem";
        return command;
    }

    /// <summary>Returns the end of lego's output. Returns null if lego cannot be started.</summary>
    private static async Task<string?> ExecuteAsync(ProcessStartInfo command, CancellationToken cancellation)
    {
        string end = "";
        void Keep(string text)
        {
            end += text;
            end = end[Math.Max(0, end.Length - KeptOutput)..];
        }

        ProgramResult result = await ProgramRunner.RunAsync(new ProgramCall(command, Patience) { Print = Keep }, cancellation);
        if (result.HasTimedOut) return "lego did not end within an hour";
        return result.ExitCode is { } code ? $"{end}exit code {code}" : null;
    }

    /// <summary>Only the authority's words are quoted. Those of a provider may hold credentials in any encoding.</summary>
    private Failed Explain(string output)
    {
        string? words = Problem().Matches(output).LastOrDefault()?.Groups[1].Value;
        if (words is null) return new("lego cannot finish the challenge at the DNS provider", EndsOrder: true, Output: output);
        TimeSpan? wait = null;
        if (words.StartsWith("rateLimited", StringComparison.Ordinal))
        {
            bool hasEnd = DateTimeOffset.TryParse(RetryTime().Match(words).Groups[1].Value, CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal, out DateTimeOffset end);
            wait = hasEnd ? end - time.GetUtcNow() : TimeSpan.FromHours(1);
        }
        words = setup.Variables.Select(pair => pair.Value).Where(value => value.Length >= ShortestCredential)
            .Aggregate(words, (text, value) => text.Replace(value, "***", StringComparison.Ordinal));
        return new(AcmeAnswer.Quote(words), EndsOrder: true, wait, output);
    }

    [GeneratedRegex(AcmeAnswer.ErrorPrefix + "(?!badNonce)(.+)")]
    private static partial Regex Problem();

    [GeneratedRegex("retry after ([0-9-]{10}[ T][0-9:]{8})")]
    private static partial Regex RetryTime();
}
