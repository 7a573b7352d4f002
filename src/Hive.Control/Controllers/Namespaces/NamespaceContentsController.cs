using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Creates what pods expect in each namespace: the service account <c>default</c> and the cluster's
/// CA certificate. After a renewal of the CA, it also updates the copies in token Secrets.
/// </summary>
public sealed class NamespaceContentsController : IController
{
    private const string AccountName = "default";
    private const string CertificateMap = "kube-root-ca.crt";
    private const string CertificateFile = "ca.crt";
    private static readonly ObjectKey Certificate = new(Resources.ClusterCa, "", CertificateFile);

    private static readonly StringMap Description = StringMap.Of(("kubernetes.io/description",
        "Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP "
        + "or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters."));

    public string Name => "namespace-contents-controller";

    public Priority Priority => Priority.User;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.Namespaces),
        new(Resources.ServiceAccounts, static (in change, _, wake) =>
        {
            if (change.Key.Name == AccountName) wake.Add(new ObjectKey(Resources.Namespaces, "", change.Key.Namespace));
        }),
        new(Resources.ConfigMaps, static (in change, _, wake) =>
        {
            if (change.Key.Name == CertificateMap) wake.Add(new ObjectKey(Resources.Namespaces, "", change.Key.Namespace));
        }),
        new(Resources.Of<Secret>(), static (in change, _, wake) =>
        {
            if (IsToken(change.After)) wake.Add(change.Key);
        }),
        new(Resources.ClusterCa, static (in _, view, wake) =>
        {
            foreach (var ns in view.All<Namespace>()) wake.Add(ns.Key);
            foreach (var token in view.All<Secret>().Where(IsToken)) wake.Add(token.Key);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (key.Resource != Resources.Namespaces) return ReconcileToken(view, key, now);
        if (view.Find<Namespace>(key) is not { IsTerminating: false } ns) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name) { IsDivisible = true };
        if (view.Find<ServiceAccount>(key.Name, AccountName) is null)
            plan.Create(new ServiceAccount { Metadata = new ObjectMeta { Name = AccountName, Namespace = key.Name } });
        if (view.Find<TextRecord>(Certificate) is { } certificate) KeepCertificate(view, plan, key.Name, certificate.Value.Text);
        if (plan.Count > 0) plan.Pin(ns.Key);
        return plan.Build();
    }

    private static void KeepCertificate(IView view, PlanBuilder plan, string ns, string pem)
    {
        plan.Writer = ControllerWriter.Account("root-ca-cert-publisher");
        var present = view.Find<ConfigMap>(ns, CertificateMap);
        if (present is null)
        {
            plan.Create(new ConfigMap
            {
                Metadata = new ObjectMeta { Name = CertificateMap, Namespace = ns, Annotations = Description },
                Data = StringMap.Of((CertificateFile, pem)),
            });
        }
        else if (!present.IsTerminating && !present.Value.Data.Equals(StringMap.Of((CertificateFile, pem))))
        {
            plan.Replace(present, present.Value with { Data = StringMap.Of((CertificateFile, pem)) });
        }
    }

    private Plan ReconcileToken(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Secret>(key) is not { } stored || !IsToken(stored)) return Plan.Nothing;
        if (view.Find<TextRecord>(Certificate) is not { } certificate) return Plan.Nothing;
        Secret secret = stored.Value;
        string pem = certificate.Value.Text;
        bool isOutdated = secret.Data.TryGetValue(CertificateFile, out Bytes present) && IsEarlierCopy($"{present}", pem);
        if (!isOutdated || secret.Immutable == true) return Plan.Nothing;

        var plan = new PlanBuilder(view, now, Name) { Writer = ControllerWriter.Shared };
        plan.Replace(stored, secret with { Data = secret.Data.With(CertificateFile, Bytes.FromText(pem)) });
        return plan.Build();
    }

    private static bool IsToken(Stored? record) =>
        record is { IsTerminating: false, Outline: Secret { Type: SecretType.KubernetesIoServiceAccountToken } };

    /// <summary>False for another CA or a larger bundle, which a user has put into the Secret.</summary>
    private static bool IsEarlierCopy(string present, string pem)
    {
        const string Begin = "-----BEGIN ";
        if (present == pem || present.AsSpan().Count(Begin) > pem.AsSpan().Count(Begin)) return false;
        try
        {
            using X509Certificate2 earlier = X509Certificate2.CreateFromPem(present), renewed = X509Certificate2.CreateFromPem(pem);
            return earlier.GetPublicKeyString() == renewed.GetPublicKeyString() && earlier.NotAfter <= renewed.NotAfter;
        }
        catch (CryptographicException)
        {
            // The text is no certificate, so it is not Hive's.
            return false;
        }
    }
}
