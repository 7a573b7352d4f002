using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Deletes certificate signing requests one hour after they are finished, or after a day without a
/// decision. Issued certificates stay valid.
/// </summary>
public sealed class SigningRequestCleaner : IController
{
    private const int SettledSeconds = 3600, UndecidedSeconds = 24 * 3600;
    private static readonly string Requests = Resources.Of<CertificateSigningRequest>();

    public string Name => "csr-cleaner";

    public Priority Priority => Priority.Housekeeping;

    public void Begin(IView view, IWakeList wake)
    {
        foreach (var request in view.All<CertificateSigningRequest>()) wake.Add(request.Key);
    }

    public IReadOnlyList<Watch> Watches =>
    [
        new(Requests, static (in change, _, wake) =>
        {
            if (change.After is not null) wake.Add(change.Key);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<CertificateSigningRequest>(key) is not { IsTerminating: false } request) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        var settled = SettledAt(request.Value);
        if ((settled ?? request.Metadata.CreationTimestamp) is not { } since) return Plan.Nothing;
        if (plan.Timers.HasExpired(request, since, settled is null ? UndecidedSeconds : SettledSeconds)) plan.Delete(request);
        return plan.Build();
    }

    private static Time? SettledAt(CertificateSigningRequest request)
    {
        // An approved request without a certificate still waits for its signer.
        return request.Status.Conditions.Where(
            condition => condition.Type != RequestConditionType.Approved || !request.Status.Certificate.IsEmpty)
            .Select(condition => condition.LastUpdateTime).Max();
    }
}
