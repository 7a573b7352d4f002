using Hive.Commands.Health;

namespace Hive.Doctor;

/// <summary>
/// Checks whether this machine and the queens have the same time. Hive's consistency does not
/// depend on clocks, but certificates do.
/// </summary>
internal sealed class ClockCheck : ICheck
{
    /// <summary>The queens report their time in whole seconds.</summary>
    private static readonly TimeSpan Apart = TimeSpan.FromSeconds(3);

    public async Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        if (patient.Profile is null) return [];
        var answers = await QueenCalls.AskAllAsync(
            patient.Profile, "/version",
            answer => Task.FromResult(Tuple.Create((answer.Headers.Date ?? DateTimeOffset.UtcNow) - DateTimeOffset.UtcNow)), cancellation);
        return [.. answers.Where(a => a.Answer is not null).Select(a => Judge(a.Queen, a.Answer!.Item1))];
    }

    private static Finding Judge(string queen, TimeSpan difference) => difference.Duration() <= Apart
        ? new Finding("clock", Verdict.Ok, $"the clock of {queen} matches this machine")
        : new Finding("clock", Verdict.Bad,
            $"{queen} is {difference.Duration().TotalSeconds:0} s {(difference > TimeSpan.Zero ? "ahead of" : "behind")} this machine",
            "run a time service (chrony or systemd-timesyncd) on both: the validity of certificates depends on the clock");
}
