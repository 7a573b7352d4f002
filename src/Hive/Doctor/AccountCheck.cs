using Hive.Client.Kubernetes;
using Hive.Commands.Health;
using Hive.Commands.Logins;
using Hive.Transfer.Volumes;

namespace Hive.Doctor;

/// <summary>
/// Lists the accounts that amount to root. One that has a role in only one namespace is a warning,
/// because it looks harmless.
/// </summary>
internal static class AccountCheck
{
    private const string Name = "accounts";

    public static async Task<IEnumerable<Finding>> LookAsync(KubernetesClient client, CancellationToken cancellation)
    {
        try
        {
            List<RootAccount> accounts = await RootAccounts.FindAsync(client, assumedConfined: null, cancellation);
            return accounts.DistinctBy(account => $"{account}").Select(Describe)
                .DefaultIfEmpty(new Finding(Name, Verdict.Ok, "only the cluster's own administrator amounts to root on the nodes"));
        }
        catch (VolumeFailure failure)
        {
            string found = TerminalText.Line($"were not checked: {failure.Message}");
            return [new Finding(Name, Verdict.Warning, found, "run this command as an administrator while the queens answer")];
        }
    }

    private static Finding Describe(RootAccount account)
    {
        string found = TerminalText.Line($"the {account} amounts to root on the nodes: it {account.Reason}");
        if (account.Namespace.Length == 0) return new Finding(Name, Verdict.Ok, found);
        string command = ShellCommand.Cite($"kubectl label namespace {account.Namespace} hive.io/confined=true");
        return new Finding(Name, Verdict.Warning, found, $"if you do not trust it that far, remove that cause. {command} confines");
    }
}
