namespace Hive.Objects.Contracts;

/// <summary>The object from which a node derives network rules.</summary>
/// <param name="Kind">Service, Pod or NetworkPolicy.</param>
public sealed record RuleOwner(string Kind, string Namespace, string Name, string Uid = "");

/// <summary>Why a node lacks the rules of an object. The numbers are sent, so new reasons go last.</summary>
public enum RuleRefusal
{
    /// <summary>The machine, the cluster or another object has an address and port.</summary>
    PortTaken,

    /// <summary>The namespace has used up its share of the node's rules.</summary>
    TooManyRules,

    /// <summary>The kernel does not take the rules.</summary>
    RulesRejected,
}

/// <param name="Text">Names nothing of another namespace.</param>
public sealed record RefusedRule(RuleOwner Owner, RuleRefusal Reason, string Text);
