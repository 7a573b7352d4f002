namespace Hive.Operations;

/// <summary>Something that a workflow must know. Asking changes nothing. Equal questions are asked once for each decision.</summary>
public abstract record Question
{
    /// <summary>The nodes whose drones answer. The question is refused if one of them falls silent meanwhile.</summary>
    public string[] Nodes => this switch
    {
        OneFolder folder => [folder.Node],
        Replica replica => [replica.Node],
        _ => [],
    };

    /// <summary>Is answered by the object.</summary>
    public sealed record OneObject(KindDefinition Kind, string Namespace, string Name) : Question;

    /// <summary>Is answered by an array of objects. An empty namespace stands for all.</summary>
    public sealed record AllObjects(KindDefinition Kind, string Namespace) : Question;

    /// <summary>Is answered by an array of objects.</summary>
    public sealed record PodsOfNode(string Node) : Question;

    /// <summary>Is answered by the pod as it was at that revision.</summary>
    public sealed record FormerPod(string Namespace, string Name, long Revision) : Question;

    /// <summary>Is answered if the server would admit the object that this JSON describes.</summary>
    public sealed record TrialCreation(KindDefinition Kind, string Namespace, string Json) : Question;

    /// <summary>Is answered by <see cref="FolderFacts"/>. The drone measures all files for it.</summary>
    public sealed record OneFolder(string Name, string Node) : Question;

    /// <summary>Is answered by <see cref="NodeReplica"/>.</summary>
    public sealed record Replica(string Folder, string Node) : Question;
}

/// <summary>A decision needs an answer that its facts lack. The runner asks, and repeats the decision.</summary>
public sealed class OpenQuestionException(Question question) : Exception("a question is open")
{
    public Question Question => question;
}
