using Hive.Api.Authorization.Rbac;
using Hive.Api.Callers;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Decisions of roles and bindings, as a table of who may do what.</summary>
public sealed class AccessPolicyTests
{
    private static readonly Caller Alice = new("alice", ["dev", Caller.Authenticated]);

    private static Role Role(string space, string name, params PolicyRule[] rules) => new()
    {
        Metadata = new ObjectMeta { Name = name, Namespace = space },
        Rules = rules,
    };

    private static ClusterRole ClusterRole(string name, params PolicyRule[] rules) => new()
    {
        Metadata = new ObjectMeta { Name = name },
        Rules = rules,
    };

    private static PolicyRule Rule(string verbs, string resources, string names = "", string group = "") => new()
    {
        Verbs = verbs.Split(','),
        ApiGroups = [group],
        Resources = resources.Split(','),
        ResourceNames = names.Length == 0 ? [] : names.Split(','),
    };

    private static RoleBinding Binding(string space, string kind, string role, params Subject[] subjects) =>
        new()
        {
            Metadata = new ObjectMeta { Name = "b", Namespace = space },
            RoleRef = new RoleRef
            {
                Kind = kind,
                Name = role,
            },
            Subjects = subjects
        };

    private static ClusterRoleBinding ClusterBinding(string role, params Subject[] subjects) =>
        new()
        {
            Metadata = new ObjectMeta { Name = "cb" },
            RoleRef = new RoleRef
            {
                Kind = "ClusterRole",
                Name = role,
            },
            Subjects = subjects
        };

    private static Subject User(string name) => new() { Kind = "User", Name = name };

    private static Subject Group(string name) => new() { Kind = "Group", Name = name };

    private static bool May(
        AccessPolicy policy, Caller user, string verb, string resource, string space = "shop", string name = "", string group = "")
    {
        string[] parts = resource.Split('/');
        return policy.Decide(user, new AccessRequest(verb, group, parts[0], parts.Length > 1 ? parts[1] : "", space, name)).Allowed;
    }

    [Fact]
    public void Role_applies_only_to_its_namespace_verbs_resources_and_names()
    {
        var policy = AccessPolicy.Create([Role("shop", "r", Rule("get,list", "pods"), Rule("get", "secrets", "one"),
            Rule("create", "*/exec"))], [], [Binding("shop", "Role", "r", User("alice"))], []);
        Assert.True(May(policy, Alice, "get", "pods"));
        Assert.True(May(policy, Alice, "get", "secrets", name: "one"));
        Assert.True(May(policy, Alice, "create", "pods/exec"));
        Assert.False(May(policy, Alice, "get", "secrets", name: "two"));
        Assert.False(May(policy, Alice, "list", "secrets"));
        Assert.False(May(policy, Alice, "delete", "pods"));
        Assert.False(May(policy, Alice, "get", "pods/log"));
        Assert.False(May(policy, Alice, "get", "pods", "other"));
        Assert.False(May(policy, Alice, "get", "pods", ""));
        Assert.False(May(policy, Alice, "get", "pods", group: "apps"));
        Assert.False(May(policy, new Caller("bob", ["dev"]), "get", "pods"));
    }

    [Fact]
    public void Cluster_role_applies_where_it_is_bound()
    {
        ClusterRole[] roles = [ClusterRole("reader", Rule("get", "*"))];
        var space = AccessPolicy.Create([], roles, [Binding("shop", "ClusterRole", "reader", Group("dev"))], []);
        Assert.True(May(space, Alice, "get", "pods"));
        Assert.False(May(space, Alice, "get", "pods", "other"));
        var cluster = AccessPolicy.Create([], roles, [], [ClusterBinding("reader", Group("dev"))]);
        Assert.True(May(cluster, Alice, "get", "pods/log", "other"));
        Assert.True(May(cluster, Alice, "get", "nodes", ""));
    }

    [Fact]
    public void Binding_can_name_a_service_account_or_one_of_its_groups()
    {
        var robot = new ServiceAccountName("shop", "robot");
        var caller = new Caller(robot.User, robot.Groups);
        ClusterRole[] roles = [ClusterRole("reader", Rule("get", "pods"))];
        Assert.True(May(AccessPolicy.Create([], roles,
            [Binding("shop", "ClusterRole", "reader", new Subject { Kind = "ServiceAccount", Name = "robot", Namespace = "shop" })], []),
            caller, "get", "pods"));
        Assert.False(
            May(AccessPolicy.Create([], roles, [Binding("shop", "ClusterRole", "reader", new Subject
            {
                Kind = "ServiceAccount",
                Name = "robot",
                Namespace = "other",
            })], []), caller, "get", "pods"));
        Assert.True(May(AccessPolicy.Create([], roles, [Binding("shop", "ClusterRole", "reader", Group("system:serviceaccounts:shop"))],
            []), caller, "get", "pods"));
    }

    [Theory]
    [InlineData("view", "get", "pods", true)]
    [InlineData("view", "get", "secrets", false)]
    [InlineData("view", "create", "pods", false)]
    [InlineData("edit", "get", "secrets", true)]
    [InlineData("edit", "create", "pods", true)]
    [InlineData("edit", "get", "configmaps", true)]
    [InlineData("edit", "create", "roles", false)]
    [InlineData("admin", "create", "roles", true)]
    [InlineData("admin", "create", "pods", true)]
    [InlineData("admin", "delete", "nodes", false)]
    [InlineData("cluster-admin", "delete", "nodes", true)]
    public void Default_roles_apply_without_being_stored_and_are_aggregated(string role, string verb, string resource, bool allowed)
    {
        var policy = AccessPolicy.Create([], [], [], [ClusterBinding(role, User("alice"))]);
        Assert.Equal(allowed, May(policy, Alice, verb, resource, group: resource == "roles" ? "rbac.authorization.k8s.io" : ""));
    }

    [Fact]
    public void Aggregated_role_has_the_rules_of_roles_with_its_label()
    {
        ClusterRole more = ClusterRole("more", Rule("get", "widgets", group: "acme.com"));
        more = more with
        {
            Metadata = more.Metadata with { Labels = StringMap.Of(("rbac.authorization.k8s.io/aggregate-to-view", "true")) },
        };
        var policy = AccessPolicy.Create([], [more], [], [ClusterBinding("edit", User("alice"))]);
        Assert.True(May(policy, Alice, "get", "widgets", group: "acme.com"));
    }

    [Theory]
    [InlineData("/version", true, true)]
    [InlineData("/healthz", true, true)]
    [InlineData("/apis", false, true)]
    [InlineData("/apis/apps/v1", false, true)]
    [InlineData("/openapi/v3", false, true)]
    [InlineData("/metrics", false, false)]
    [InlineData("/apisecret", false, false)]
    public void Anonymous_callers_can_read_health_and_version_and_users_also_discovery(string path, bool anonymous, bool authenticated)
    {
        var policy = AccessPolicy.Create([], [], [], []);
        Assert.Equal(anonymous, policy.Decide(Caller.Anonymous, AccessRequest.ForPath("get", path)).Allowed);
        Assert.Equal(authenticated, policy.Decide(Alice, AccessRequest.ForPath("get", path)).Allowed);
        Assert.False(policy.Decide(Alice, AccessRequest.ForPath("post", path)).Allowed);
    }

    [Fact]
    public void Several_rules_together_cover_a_rule_and_the_first_missing_part_is_named()
    {
        PolicyRule[] held = [Rule("get", "pods"), Rule("list", "*"), Rule("get", "secrets", "one")];
        Assert.Null(RuleMatching.Uncovered(held, Rule("get,list", "pods")));
        Assert.Null(RuleMatching.Uncovered(held, Rule("get", "secrets", "one")));
        Assert.NotNull(RuleMatching.Uncovered(held, Rule("get", "secrets")));
        PolicyRule? missing = RuleMatching.Uncovered(held, Rule("list,delete", "pods"));
        Assert.Equal("delete", missing?.Verbs[0]);
        Assert.NotNull(RuleMatching.Uncovered(held, Rule("get", "*")));
    }

    [Fact]
    public void All_default_roles_of_Kubernetes_exist()
    {
        // Hive serves the metrics API itself, so it also has the role that metrics-server brings along.
        Assert.Equal(31, DefaultRoles.Roles.Count(role => role.Name != "system:aggregated-metrics-reader"));
        Assert.Equal(12, DefaultRoles.Bindings.Count);
        Assert.All(DefaultRoles.Bindings, binding =>
            Assert.Contains(DefaultRoles.Roles, role => role.Metadata.Name == binding.RoleRef.Name));
    }
}
