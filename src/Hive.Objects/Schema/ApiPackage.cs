namespace Hive.Objects;

/// <summary>The package names of the API's types. OpenAPI documents use them as prefixes.</summary>
public static class ApiPackage
{
    public const string Meta = "io.k8s.apimachinery.pkg.apis.meta.v1";
    public const string Core = "io.k8s.api.core.v1";
    public const string Apps = "io.k8s.api.apps.v1";
    public const string Discovery = "io.k8s.api.discovery.v1";
    public const string Coordination = "io.k8s.api.coordination.v1";
    public const string Autoscaling = "io.k8s.api.autoscaling.v1";
    public const string Policy = "io.k8s.api.policy.v1";
    public const string Authentication = "io.k8s.api.authentication.v1";
    public const string Authorization = "io.k8s.api.authorization.v1";
    public const string Batch = "io.k8s.api.batch.v1";
    public const string AutoscalingV2 = "io.k8s.api.autoscaling.v2";
    public const string Networking = "io.k8s.api.networking.v1";
    public const string Rbac = "io.k8s.api.rbac.v1";
    public const string Scheduling = "io.k8s.api.scheduling.v1";
    public const string Coscheduling = "io.x-k8s.scheduling.v1alpha1";
    public const string Images = "io.hive.images.v1";
    public const string Storage = "io.k8s.api.storage.v1";
    public const string Resource = "io.k8s.api.resource.v1";
    public const string Node = "io.k8s.api.node.v1";
    public const string Certificates = "io.k8s.api.certificates.v1";
    public const string FlowControl = "io.k8s.api.flowcontrol.v1";
    public const string AdmissionRegistration = "io.k8s.api.admissionregistration.v1";
    public const string Admission = "io.k8s.api.admission.v1";
    public const string Events = "io.k8s.api.events.v1";
    public const string ApiExtensions = "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1";
    public const string ApiRegistration = "io.k8s.kube-aggregator.pkg.apis.apiregistration.v1";
    public const string Metrics = "io.k8s.metrics.pkg.apis.metrics.v1beta1";
    public const string AggregatedDiscovery = "io.k8s.api.apidiscovery.v2";
}
