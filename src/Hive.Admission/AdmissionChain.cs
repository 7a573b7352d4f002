using Hive.Objects;

namespace Hive.Admission;

/// <summary>The ranges for Services' addresses.</summary>
public sealed record ServiceNetwork(AddressRanges Ranges)
{
    public static readonly ServiceNetwork Default = new(AddressRanges.Parse("10.43.0.0/16"));
}

/// <summary>
/// Everything that an object passes before it is stored: defaults, admission rules in order,
/// validation, checks. It is the same for users, drones and controllers.
/// </summary>
/// <param name="checks">Rules that change nothing. They run on the object that will be stored, and
/// for deletions.</param>
/// <param name="allocations">Rules that hand out addresses and quota. They run after the mutating
/// webhooks, which may change what an object asks for.</param>
public sealed class AdmissionChain(
    IReadOnlyList<IAdmissionRule> rules, IReadOnlyList<IAdmissionRule> checks, IReadOnlyList<IAdmissionRule>? allocations = null)
{
    /// <summary>All rules of a cluster. Register new ones here and nowhere else.</summary>
    public static AdmissionChain Standard(ServiceNetwork services) => new(
    [
        new NamespaceLifecycle(),
        new EarlierDrones(),
        new ServiceAccounts(),
        new PodTolerations(),
        new RuntimeClasses(),
        new DefaultIngressClass(),
        new IngressBinding(),
        new ClaimClasses(),
        new StandbyClaims(),
        new PodPriority(),
        new PodFencing(),
        new TopologyLabels(),
        new ConfinementMarks(),
        new ExtendedResources(),
        new LimitRanges(),
        new NodeEpochs(),
        new PodDemand(),
    ],
    [
        new EndpointTargets(),
        new PodSecurity(),
        new ConfinementRule(),
        new PodOverhead(),
        new DroneVersions(),
        new DeviceAdminAccess(),
        new AdmissionPolicies(),
        new CustomFinalizers(),
        new RolloutOverlapWarning(),
        new RestartPolicyWarning(),
        new MemberPortWarning(),
        new GatewayWarnings(),
        new SubresourceWarnings(),
    ],
    [
        new ServiceAddresses(services),
        new ResourceQuotas(),
    ]);

    /// <summary>The same chain with additional rules before its own.</summary>
    public AdmissionChain Behind(params IReadOnlyList<IAdmissionRule> first) => new([.. first, .. rules], checks, allocations);

    /// <summary>The same chain with an additional check before its own.</summary>
    public AdmissionChain BehindCheck(IAdmissionRule first) => new(rules, [first, .. checks], allocations);

    /// <summary>
    /// Returns null if the object is allowed and valid; <see cref="AdmissionCall.New"/> is then the
    /// object to store.
    /// </summary>
    public Status? Admit(AdmissionCall call) => Prepare(call) ?? Mutate(call) ?? Allocate(call) ?? Validate(call);

    /// <summary>
    /// Sets defaults and runs the rules that may change the object. Can be called again after a
    /// webhook has changed the object.
    /// </summary>
    public Status? Prepare(AdmissionCall call)
    {
        call.Reliances.Clear();
        call.Bumps.Clear();
        if (!ControllerWrites.IsController(call.Writer)) call.Warnings.AddRange(call.Kind.WarningsOfDropped(call.New, call.Old));
        call.New = call.Old is null
            ? ObjectLifecycle.Create(call.Kind, call.New, call.Uid, call.Now)
            : ObjectLifecycle.Update(call.Kind, call.New, call.Old, call.Subresource);
        foreach (var rule in rules)
        {
            if (rule.Admit(call) is { } refused) return refused;
        }
        return null;
    }

    /// <summary>
    /// Gives the object its addresses, and charges quotas for it. For an object that has passed
    /// before, it confirms in another state that these are still free.
    /// </summary>
    public Status? Allocate(AdmissionCall call) =>
        allocations?.Select(rule => rule.Admit(call)).FirstOrDefault(refused => refused is not null);

    /// <summary>Validates the object and runs the checks, which change nothing.</summary>
    public Status? Validate(AdmissionCall call)
    {
        var causes = ObjectLifecycle.Validate(call.Kind, call.New, call.Old, call.Subresource);
        if (causes.Count > 0 && ControllerWrites.TemplateOwner(call) is { } owner)
        {
            causes = ObjectLifecycle.WithoutInherited(causes, owner.Kind, owner.Value);
        }
        if (causes.Count > 0) return call.Kind.InvalidStatus(call.New.Metadata.Name, causes);
        if (call.Subresource.Length == 0 && !ControllerWrites.IsController(call.Writer))
        {
            call.Warnings.AddRange(call.Kind.WarningsOfChange(call.New, call.Old));
        }
        return Check(call);
    }

    /// <summary>
    /// Runs the checks only, for a request that makes no object: a deletion, a connection, or a
    /// change that a controller has made already. Returns null if the request is allowed.
    /// </summary>
    public Status? Check(AdmissionCall call) => checks.Select(check => check.Admit(call)).FirstOrDefault(refused => refused is not null);

    /// <summary>
    /// Runs the mutating policies in a controller's plan, so that quotas and checks judge the changed object.
    /// A plan cannot ask the authorizer. So the API server runs the policies that do, when it reviews the plan.
    /// </summary>
    private Status? Mutate(AdmissionCall call)
    {
        HiveObject before = call.New;
        IReadOnlyList<PolicyInvocation> first = MutatingPolicies.For(call);
        if (RunRound(call, first) is { } refused) return refused;
        return ReferenceEquals(call.New, before) ? null : RunRound(call, MutatingPolicies.Again(call, first));
    }

    private Status? RunRound(AdmissionCall call, IEnumerable<PolicyInvocation> invocations)
    {
        HiveObject before = call.New;
        foreach (PolicyInvocation invocation in invocations)
        {
            if (invocation.NeedsRights) call.AwaitsRights = true;
            else if (invocation.Run(out _) is { } refused) return refused;
        }
        if (ReferenceEquals(call.New, before)) return null;
        // The plan has already chosen the key.
        call.New = call.New with { Metadata = call.New.Metadata with { Name = before.Name } };
        return Prepare(call);
    }
}
