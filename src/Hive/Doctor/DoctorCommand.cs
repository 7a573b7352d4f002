using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Commands.Health;
using Hive.Configuration;
using Hive.Context;
using Hive.Terminal;

namespace Hive.Doctor;

/// <summary>
/// <c>hive doctor</c>: finds problems on this machine that affect Hive, and says what to do about
/// each.
/// </summary>
internal static class DoctorCommand
{
    private static readonly ICheck[] Checks = [new DiskCheck(), new MachineCheck(), new ClockCheck(), new PortCheck(),
        new CertificateCheck(), new VersionCheck(), new EngineCheck(), new NetworkCheck(), new WireGuardCheck(), new ClusterCheck()];

    public static Command Create()
    {
        var form = new Option<string>("--output", "-o") { Description = "table, json or yaml", DefaultValueFactory = _ => "table" };
        var command = new Command("doctor", "Check this machine and its cluster, and suggest solutions") { ClusterOption.File, form };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(async () =>
        {
            OutputForm chosen = Output.ParseForm(parsed.GetValue(form) ?? "table");
            var patient = new Patient(ClusterOf(parsed), ProfileOf(parsed));
            var findings = new List<Finding>();
            foreach (ICheck check in Checks) findings.AddRange(await check.LookAsync(patient, cancellation));
            if (!Output.TryWrite(chosen, Told(findings))) Print(findings);
            return findings.Exists(f => f.Verdict == Verdict.Bad) ? CommandContext.Failed : 0;
        }, cancellation));
        return command;
    }

    private static void Print(List<Finding> findings)
    {
        int width = findings.Max(f => f.Check.Length);
        foreach (Finding finding in findings)
        {
            string sign = finding.Verdict switch { Verdict.Ok => "ok     ", Verdict.Warning => "warning", _ => "BAD    " };
            Console.WriteLine($"{sign}  {finding.Check.PadRight(width)}  {finding.Found}");
            if (finding.Advice.Length > 0) Console.WriteLine($"{new string(' ', width + 11)}-> {finding.Advice}");
        }
    }

    private static JsonObject Told(List<Finding> findings) => new()
    {
        ["healthy"] = !findings.Exists(f => f.Verdict == Verdict.Bad),
        ["findings"] = new JsonArray([.. findings.Select(f => (JsonNode)new JsonObject
        {
            ["check"] = f.Check, ["verdict"] = f.Verdict.ToString().ToLowerInvariant(), ["found"] = f.Found, ["advice"] = f.Advice,
        })]),
    };

    private static ClusterFile? ClusterOf(ParseResult parsed)
    {
        if (ClusterOption.HasFile(parsed)) return ClusterOption.Load(parsed.GetRequiredValue(ClusterOption.File));
        // Only root can look into the folders of an installation.
        bool isInstalled = Environment.IsPrivilegedProcess && File.Exists(InstalledPaths.ClusterFile);
        return isInstalled && !ClusterChoice.IsGiven(parsed) ? ClusterOption.Load(InstalledPaths.ClusterFile) : null;
    }

    private static ClientProfile? ProfileOf(ParseResult parsed)
    {
        try
        {
            return ClusterChoice.Of(parsed).Profile with { ChecksQueens = true };
        }
        catch (UsageException) when (!ClusterChoice.IsGiven(parsed))
        {
            // There is no cluster yet, but the machine can still be checked.
            return null;
        }
    }
}
