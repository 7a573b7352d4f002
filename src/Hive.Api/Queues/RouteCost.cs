namespace Hive.Api.Queues;

/// <summary>What a request can cost, and so for which turn it waits.</summary>
public enum RouteCost : byte
{
    /// <summary>The work grows only with the body. A large body waits for memory.</summary>
    Plain,

    /// <summary>Computes an answer from many objects or records.</summary>
    Question,

    /// <summary>Runs the controllers on a branch.</summary>
    Plan,

    /// <summary>Decodes all objects for the scheduler.</summary>
    Placement,
}
