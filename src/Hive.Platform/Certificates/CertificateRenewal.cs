using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Hive.Platform.Loops;

namespace Hive.Platform.Certificates;

/// <summary>Stores the certificate of a process and obtains new ones.</summary>
public interface ICertificateStore
{
    /// <summary>Reads the stored certificate. Null if it cannot be read.</summary>
    X509Certificate2? Read();

    /// <summary>True if <see cref="RenewAsync"/> also renews other certificates, and one of those is due.</summary>
    bool IsAnotherDue() => false;

    /// <summary>Obtains and stores a new certificate.</summary>
    /// <returns>Null on success. Otherwise the reason and what to do.</returns>
    Task<string?> RenewAsync(CancellationToken cancellation);
}

/// <summary>
/// Prevents the certificate of a running process from expiring. Uses a new certificate if somebody
/// has stored one, and requests one itself after two thirds of the validity. If that fails, it logs
/// warnings while a third of the validity is left.
/// </summary>
public sealed class CertificateRenewal(OwnCertificate own, ICertificateStore store, TimeProvider time, Action<string> warn)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(5), ShortestPause = TimeSpan.FromSeconds(1);

    /// <summary>Number of checks during a certificate's validity, and maximum number of warnings.</summary>
    private const int LooksPerLife = 100, WarningsPerLife = 365;

    private DateTimeOffset _warned = DateTimeOffset.MinValue;

    /// <summary>Runs until cancelled. A jump of the clock causes a check at once.</summary>
    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            var began = new ClockJump(time);
            if (await StepAsync(run.Cancellation) is { } problem) run.Fail(problem);
            TimeSpan pause = CertificateLife.Of(own.Current) / LooksPerLife;
            pause = pause < ShortestPause ? ShortestPause : pause > LongestPause ? LongestPause : pause;
            await run.IdleAsync(began.WaitAsync(pause, run.Cancellation));
        }
    }

    /// <summary>Checks the certificate once. Returns null, or why a renewal has failed.</summary>
    public async Task<string?> StepAsync(CancellationToken cancellation)
    {
        TakeUp();
        if (!CertificateLife.IsDue(own.Current, time.GetUtcNow()) && !IsEarly(own.Current) && !store.IsAnotherDue()) return null;
        string? problem = await store.RenewAsync(cancellation);
        TakeUp();
        if (problem is not null) Warn(problem);
        return problem;
    }

    private void TakeUp()
    {
        if (store.Read() is not { } present) return;
        // A certificate from a clock that was ahead ends later than the one that replaces it.
        if (present.NotAfter > own.Current.NotAfter || (IsEarly(own.Current) && !IsEarly(present))) own.Replace(present);
    }

    private bool IsEarly(X509Certificate2 certificate) => CertificateLife.IsEarly(certificate, time.GetUtcNow());

    private void Warn(string problem)
    {
        DateTimeOffset now = time.GetUtcNow();
        X509Certificate2 present = own.Current;
        if ((now - _warned).Duration() < CertificateLife.Of(present) / WarningsPerLife) return;
        _warned = now;
        TimeSpan left = present.NotAfter - now;
        string when = IsEarly(present) ? "is not valid yet by this machine's clock"
            : left > TimeSpan.Zero
            ? string.Create(CultureInfo.InvariantCulture, $"ends at {present.NotAfter.ToUniversalTime():u}, in {left.TotalDays:0.#} days")
            : string.Create(CultureInfo.InvariantCulture, $"ended at {present.NotAfter.ToUniversalTime():u}");
        warn($"the certificate of {present.Subject} {when}, and cannot be renewed: {problem}");
    }
}
