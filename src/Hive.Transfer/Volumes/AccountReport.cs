using Hive.Operations;

namespace Hive.Transfer.Volumes;

internal static class AccountReport
{
    public static void Tell(this ClaimAccount account, IReporter reporter)
    {
        foreach (string line in account.Lines()) reporter.Say(line);
    }
}
