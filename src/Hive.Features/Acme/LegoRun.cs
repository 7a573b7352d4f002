using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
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
    private const string User = LegoDialect.User;
    private const string Missing = "the leader cannot start the program lego; install it on every queen";
    private const string UseRelease = "install a current release of lego 4 or 5 on every queen";
    private const int KeptOutput = 4096, ShortestCredential = 6;
    private static readonly TimeSpan Patience = TimeSpan.FromHours(1), HelpPatience = TimeSpan.FromMinutes(1);

    private string Server => setup.Settings.Get(AcmeSettings.Directory);

    private string Provider => setup.Settings.Get(AcmeSettings.DnsProvider);

    private string Profile => setup.Settings.Get(AcmeSettings.Profile);

    /// <summary>Cancellation kills lego and its children.</summary>
    public async Task<CallResult> RunAsync(CancellationToken cancellation)
    {
        string folder = Directory.CreateTempSubdirectory("hive-lego-").FullName;
        try
        {
            ProgramResult help = await ProgramRunner.RunAsync(new ProgramCall(HelpIn(folder), HelpPatience), cancellation);
            var dialect = new LegoDialect(help.Output);
            if (help.ExitCode is null) return new Failed(Missing, EndsOrder: true);
            if (FindLack(dialect) is { } lack) return new Failed($"{lack}; {UseRelease}", EndsOrder: true);

            using SafeFileHandle key = MemoryFile.Create(Encoding.UTF8.GetBytes(setup.Key.Pem));
            WriteFiles(dialect, folder, MemoryFile.PathOf(key));
            string? output = await ExecuteAsync(CommandIn(dialect, folder), cancellation);
            if (output is null) return new Failed(Missing, EndsOrder: true);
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

    /// <summary>lego 4 creates its folder before it prints the help, and a queen's service may not write elsewhere.</summary>
    private static ProcessStartInfo HelpIn(string folder) => StartIn(folder, ["run", "--help"]);

    private static ProcessStartInfo StartIn(string folder, string[] arguments) => new("lego", arguments)
    {
        WorkingDirectory = folder,
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    };

    private string? FindLack(LegoDialect dialect)
    {
        if (!dialect.IsKnown) return "the leader's lego is neither version 4 nor 5";
        return Profile.Length > 0 && !dialect.HasProfiles ? "the leader's lego is too old for acmeProfile" : null;
    }

    private void WriteFiles(LegoDialect dialect, string folder, string keyPath)
    {
        // lego keeps the host as it is written, with its case and a default port.
        string home = Path.Combine(folder, "accounts", Server.Split('/', '?')[2].Replace(':', '_'), User);
        string keyLink = Path.Combine(home, dialect.KeyFile);
        Directory.CreateDirectory(Path.GetDirectoryName(keyLink)!);
        Directory.CreateDirectory(Path.Combine(folder, "certificates"));
        File.CreateSymbolicLink(keyLink, keyPath);
        File.WriteAllText(Path.Combine(home, "account.json"), $"{dialect.AccountAt(account.Url)}");
        File.WriteAllText(Path.Combine(folder, "csr.pem"), PemEncoding.WriteString("CERTIFICATE REQUEST", AccountKey.RequestFor(order)));
        File.WriteAllText(Path.Combine(folder, "roots.pem"), setup.Settings.Get(AcmeSettings.Authority));
    }

    private ProcessStartInfo CommandIn(LegoDialect dialect, string folder)
    {
        string[] options =
        [
            $"--server={Server}", $"--path={folder}", $"--email={User}", "--accept-tos", "--csr=csr.pem",
            $"--dns={Provider}",
            .. setup.Settings.Get(AcmeSettings.DnsResolvers).Select(resolver => $"--dns.resolvers={resolver}"),
        ];
        ProcessStartInfo command = StartIn(folder, dialect.Arguments(options, Profile));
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
        if (output.Contains("unrecognized DNS provider", StringComparison.Ordinal))
        {
            return new($"the leader's lego lacks the provider {Provider}; check acmeDnsProvider, or {UseRelease}", EndsOrder: true);
        }
        if (output.Contains("flag provided but not defined", StringComparison.Ordinal))
        {
            return new($"the leader's lego does not take Hive's options; {UseRelease}", EndsOrder: true, Output: output);
        }
        return ExplainOrder(output) with { Hosts = [.. FailedHost().Matches(output).Select(found => found.Groups["host"].Value)] };
    }

    private Failed ExplainOrder(string output)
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

    /// <summary>The words end before the error of the next host, which may be a provider's.</summary>
    [GeneratedRegex("(?m)" + AcmeAnswer.ErrorPrefix + @"(?!badNonce)(.+?)(?:\] \[|\\n|\]?""?$)")]
    internal static partial Regex Problem();

    /// <summary>lego 4 begins a line with <c>[HOST]</c>. lego 5 writes <c>[HOST: ERROR]</c> for each on one line.</summary>
    [GeneratedRegex(@"(?m)^\[(?<host>[a-z0-9*.-]+)\] |\[(?<host>[a-z0-9*.-]+): ")]
    internal static partial Regex FailedHost();

    [GeneratedRegex("retry after ([0-9-]{10}[ T][0-9:]{8})")]
    private static partial Regex RetryTime();
}
