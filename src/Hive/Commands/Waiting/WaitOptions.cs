using System.CommandLine;
using Hive.Configuration;
using Hive.Operations.Verdicts;
using Hive.Terminal;

namespace Hive.Commands.Waiting;

/// <summary>The options of the commands that can wait until an application serves.</summary>
/// <param name="Settle">How long all must stay well.</param>
internal sealed record WaitOptions(bool IsWanted, TimeSpan Timeout, TimeSpan Settle)
{
    private static readonly Option<bool> Wait = new("--wait")
    {
        Description = "Wait until the application serves. If it does not, say why and end with 1",
    };

    public static readonly Option<string> TimeoutOption = new("--timeout")
    {
        Description = "The longest time for one wait",
        DefaultValueFactory = _ => "5m",
    };

    private static readonly Option<string> SettleOption = new("--settle")
    {
        Description = "How long the application must serve without a restart before --wait ends",
        DefaultValueFactory = _ => $"{WaitVerdict.UsualSettle.Seconds}s",
    };

    public static void AddTo(Command command)
    {
        command.Add(Wait);
        command.Add(TimeoutOption);
        command.Add(SettleOption);
    }

    /// <param name="waitsAnyway">True if the command has a use for the timeout without <c>--wait</c>.</param>
    public static WaitOptions Of(ParseResult parsed, bool isDryRun = false, bool waitsAnyway = false)
    {
        bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };

        bool isWanted = parsed.GetValue(Wait);
        if (isWanted && isDryRun) throw new UsageException("--dry-run changes nothing, so there is nothing for --wait to wait for");
        if (!isWanted && IsGiven(SettleOption)) throw new UsageException("--settle needs --wait");
        if (!isWanted && !waitsAnyway && IsGiven(TimeoutOption)) throw new UsageException("--timeout needs --wait");
        return new(isWanted, DurationText.ReadTimeout(parsed, TimeoutOption), DurationText.ReadTimeout(parsed, SettleOption));
    }

    /// <summary>For a command that has only <see cref="TimeoutOption"/>.</summary>
    public static WaitOptions OnlyTimeout(ParseResult parsed) =>
        new(IsWanted: false, DurationText.ReadTimeout(parsed, TimeoutOption), TimeSpan.Zero);
}
