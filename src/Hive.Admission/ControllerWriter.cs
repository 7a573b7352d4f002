using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// A controller as the author of a request. Admission trusts this type and not the name, so a
/// service account with the same name gains nothing.
/// </summary>
/// <param name="Manager">The field manager. Empty if the controller owns no fields.</param>
public sealed record ControllerWriter(string Name, IReadOnlyList<string> Groups, string Manager) : Writer(Name, Groups)
{
    private const string Authenticated = "system:authenticated";

    /// <summary>The user of all controllers if <see cref="SettingTable.ControllerAccounts"/> is false.</summary>
    public static readonly ControllerWriter Shared = new("system:kube-controller-manager", [Authenticated], ControllerManagers.Controllers);

    public static readonly ControllerWriter Scheduler = new("system:kube-scheduler", [Authenticated], ControllerManagers.Scheduler);

    /// <summary>The user of the controllers that Kubernetes runs inside its API server.</summary>
    public static readonly ControllerWriter ApiServer =
        new("system:apiserver", [Authenticated, "system:masters"], ControllerManagers.ApiServer);

    /// <summary>A service account of kube-system.</summary>
    public static ControllerWriter Account(string name, string manager = ControllerManagers.Controllers) => new(
        "system:serviceaccount:kube-system:" + name, ["system:serviceaccounts", "system:serviceaccounts:kube-system", Authenticated],
        manager);

    /// <summary>The user that webhooks and policies see in a cluster with these settings.</summary>
    public ControllerWriter In(ClusterSettings settings) => settings.Get(SettingTable.ControllerAccounts) ? this : Shared;
}
