using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Logins;

/// <summary>Confines the namespace of a new account, or says what the account can do without that. Writes only to standard error.</summary>
internal sealed class NamespaceConfiner(KubernetesClient client, Person person, CancellationToken cancellation)
{
    public static readonly Option<bool?> Confine = new("--confine")
    {
        Description = "Confine the namespace, so that its users cannot reach the nodes or take from other namespaces (false: do not ask)",
    };

    public static readonly Option<bool> Yes = new("--yes") { Description = "Confine it even if some of its objects break the rules" };

    private readonly VolumeObjects _objects = new(client, cancellation);

    private static bool HasTerminal => !Console.IsInputRedirected && !Console.IsErrorRedirected;

    private string Space => person.Namespace!;

    /// <summary>Returns false after an error was printed. The account must then not be made.</summary>
    public async Task<bool> RunAsync(bool? isWanted, bool acceptsViolations)
    {
        if (person.Role is null || person.Namespace is null) return true;
        if (isWanted == true && Space.Length == 0) return Refuse("--confine needs the name of a namespace after -n");
        try
        {
            IReadOnlyList<PolicyRule> rules = (await _objects.GetAsync<ClusterRole>("", person.Role)).Rules;
            isWanted = isWanted == true || await OfferAsync(rules, mayAsk: isWanted is null);
            return !isWanted.Value || await ConfineAsync(rules, acceptsViolations);
        }
        catch (VolumeFailure failure)
        {
            // Without the wish, the later steps say what is missing, or need no such right.
            return isWanted != true || Refuse(failure.Message);
        }
    }

    private static void Say(string line) => Console.Error.WriteLine(TerminalText.Line(line));

    private static bool Ask(string question)
    {
        Console.Error.Write($"{question} [y/N] ");
        return Console.ReadLine()?.Trim() is "y" or "Y" or "yes";
    }

    private static bool Refuse(string reason)
    {
        Say($"hive: {reason}. Nothing was changed");
        return false;
    }

    private async Task<bool> OfferAsync(IReadOnlyList<PolicyRule> rules, bool mayAsk)
    {
        if (!RootRights.RunPods(rules)) return false;
        bool canBeConfined = !RootRights.ChangeNamespace(rules);
        if (canBeConfined && Confinement.IsConfined(await _objects.GetAsync<Namespace>("", Space))) return false;
        Say($"Warning: {person.Name} can run any pod in {Space}, and so can become root on every node, and take other namespaces' traffic. "
            + (canBeConfined ? "--confine prevents that." : "--role admin --confine prevents that."));
        return canBeConfined && mayAsk && HasTerminal && Ask("Confine the namespace now?");
    }

    private async Task<bool> ConfineAsync(IReadOnlyList<PolicyRule> rules, bool acceptsViolations)
    {
        if (RootRights.ChangeNamespace(rules)) return Refuse($"the role {person.Role} could end the confinement. Choose admin or edit");
        if (Space == "kube-system") return Refuse("kube-system has the cluster's own Secrets and Services. Choose another namespace");
        ApiAnswer trial = await LabelAsync("?dryRun=All");
        if (VolumeObjects.Demand(trial)["metadata"]?["annotations"]?[Confinement.Since] is null)
        {
            return Refuse("a queen of an earlier release cannot confine a namespace. Upgrade the cluster first");
        }
        string[] violations = [.. trial.Warnings, .. await FindOtherWaysAsync()];
        if (violations.Length > 0)
        {
            Say($"These break the confinement of {Space}. They keep their access until you remove them, and such pods cannot start again:");
            foreach (string violation in violations) Say($"  {violation}");
            bool goesOn = acceptsViolations || (HasTerminal && Ask("Confine it anyway?"));
            if (!goesOn) return Refuse("correct them first, or add --yes");
        }
        VolumeObjects.Demand(await LabelAsync(""));
        Say($"The namespace {Space} is confined{(violations.Length > 0 ? ", except for the above" : "")}.");
        return true;
    }

    /// <summary>Names the service accounts of the namespace, and the other bindings of the person, that amount to root.</summary>
    private async Task<IEnumerable<string>> FindOtherWaysAsync()
    {
        string[] groups = [.. person.Groups, "system:authenticated", "system:serviceaccounts", $"system:serviceaccounts:{Space}"];
        bool IsWithinReach(Subject subject) => subject.Kind switch
        {
            "User" => subject.Name == person.Name || subject.Name.StartsWith($"system:serviceaccount:{Space}:", StringComparison.Ordinal),
            "Group" => groups.Contains(subject.Name),
            _ => subject.Namespace == Space,
        };
        List<RootAccount> accounts = await RootAccounts.FindAsync(client, Space, cancellation);
        return accounts.Where(one => IsWithinReach(one.Subject)).Select(one => $"the {one} {one.Reason}");
    }

    private Task<ApiAnswer> LabelAsync(string query)
    {
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["labels"] = new JsonObject { [Confinement.Key] = "true" } } };
        return client.PatchAsync(VolumeObjects.PathOf<Namespace>("", Space) + query, patch, KubernetesClient.MergePatch, cancellation);
    }
}
