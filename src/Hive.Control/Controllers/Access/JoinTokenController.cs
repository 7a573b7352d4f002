using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Deletes join tokens that have expired, or whose end is no time.</summary>
public sealed class JoinTokenController : IController
{
    private const string Home = "kube-system", NamePrefix = "bootstrap-token-", SecretType = "bootstrap.kubernetes.io/token";
    private static readonly string Secrets = Resources.Of<Secret>();

    public string Name => "token-cleaner";

    public Priority Priority => Priority.Housekeeping;

    public void Begin(IView view, IWakeList wake)
    {
        foreach (var secret in view.All<Secret>(Home))
        {
            if (IsToken(secret.Key)) wake.Add(secret.Key);
        }
    }

    public IReadOnlyList<Watch> Watches =>
    [
        new(Secrets, static (in change, _, wake) =>
        {
            if (IsToken(change.Key)) wake.Add(change.Key);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Secret>(key) is not { IsTerminating: false, Value.Type: SecretType } secret) return Plan.Nothing;
        if (!secret.Value.Data.TryGetValue("expiration", out var text) || text.IsEmpty) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        // The API server refuses an expired token, so its deletion can wait.
        if (!Time.TryParse(text.ToString(), out var end) || plan.Timers.HasCome(end, secret)) plan.Delete(secret);
        return plan.Build();
    }

    private static bool IsToken(in ObjectKey key) =>
        key.Resource == Secrets && key.Namespace == Home && key.Name.StartsWith(NamePrefix, StringComparison.Ordinal);
}
