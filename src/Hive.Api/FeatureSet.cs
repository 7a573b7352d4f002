using Hive.Admission;
using Hive.Api.Authorization;

namespace Hive.Api;

/// <summary>Work that uses the object server, and is registered from outside this project.</summary>
public abstract class FeatureSet
{
    /// <summary>The rules that protect the features' own objects. They hold in branches too.</summary>
    internal abstract IAdmissionRule[] AdmissionRules(Authorizer authorizer);

    /// <summary>Is called once, for the cluster itself. A branch or a past state has no features.</summary>
    internal abstract void Register(ObjectServer server, FeatureRegistry registry);
}
